/** Sums up the reports of many scenarios, including what none of them reached. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { JOB_CAUSES } from "#node/api/jobs/jobCause.ts";
import { nameLogEvent } from "./observe.ts";
import { RARE_STATES } from "./rareStates.ts";
import { listFailureNames, type Report } from "./report.ts";

const ROOT = join(import.meta.dirname, "../../..");
const SHOWN_SEEDS = 8;
/** The error codes and log messages that scenarios could be expected to reach. */
const ERROR_CODE =
	/^\| `((?:aggregation|backup|budget|disk|federation|job|recovery|restore|store|training)\.\w+)`/gm;
const LOGGING_FILES = "node/{backup,budget,daemon,disk,federation,jobs,recovery,store}/**/*.ts";
const LOG_MESSAGE = /log\.(?:info|warn|error)\(\s*(?:\{[^;]*?\},\s*)?"([^"]+)"/g;

export class Summary {
	scenarios = 0;
	failed = 0;
	#cpuMs = 0;
	#simulatedMs = 0;
	readonly #replays = { exact: 0, alike: 0, different: 0 };
	/** The seeds of each failure. */
	readonly #failures = new Map<string, number[]>();
	/** The number of scenarios in which each event occurred. */
	readonly #counts = new Map<string, number>();

	add(report: Report): void {
		this.scenarios++;
		this.#cpuMs += report.cpuMs;
		this.#simulatedMs += report.simulatedMs;
		if (report.failures.length > 0) this.failed++;
		if (report.replay !== undefined) this.#replays[report.replay]++;
		for (const name of listFailureNames(report)) {
			if (!this.#failures.has(name)) this.#failures.set(name, []);
			this.#failures.get(name)?.push(report.seed);
		}
		for (const name of [`members/${report.members}`, ...Object.keys(report.counts)])
			this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
	}

	describeOutcome(): string {
		const { exact, alike, different } = this.#replays;
		const seconds = this.#cpuMs / 1000;
		const mean = (seconds / Math.max(1, this.scenarios)).toFixed(2);
		const hours = (this.#simulatedMs / 3_600_000).toFixed(1);
		const failures = [...this.#failures]
			.sort(([, a], [, b]) => b.length - a.length)
			.map(
				([name, seeds]) =>
					`  ${name}: ${seeds.length}, such as seeds ${seeds.slice(0, SHOWN_SEEDS).join(" ")}`,
			);
		return [
			`${this.scenarios} scenarios took ${seconds.toFixed(0)} s of CPU time (${mean} s each), and ${hours} simulated hours.`,
			`${this.failed} failed. Of those replayed, ${exact} did so exactly, ${alike} with other packets, and ${different} with another outcome.`,
			...failures,
		].join("\n");
	}

	listUnreachedStates(): string[] {
		return RARE_STATES.filter((name) => !this.#counts.has(name));
	}

	describeCoverage(): string {
		const names = [...new Set([...this.#counts.keys(), ...listExpectedEvents()])].sort();
		const lines = ["The number of scenarios in which each event occurred:"];
		for (const [group, members] of Map.groupBy(names, (name) => name.split("/")[0]!)) {
			const shorten = (name: string) => name.slice(group.length + 1);
			const seen = members.filter((name) => this.#counts.has(name));
			const unseen = members.filter((name) => !this.#counts.has(name));
			lines.push(`${group}: ${seen.map((name) => `${shorten(name)} ${this.#counts.get(name)}`).join("; ")}`);
			if (unseen.length > 0) lines.push(`${group}, never: ${unseen.map(shorten).join("; ")}`);
		}
		return lines.join("\n\n");
	}
}

function listExpectedEvents(): string[] {
	const findAll = (file: string, pattern: RegExp) =>
		[...readFileSync(join(ROOT, file), "utf8").matchAll(pattern)].map(([, found = ""]) => found);
	return [
		...RARE_STATES,
		...Object.keys(JOB_CAUSES).map((code) => `cause/${code}`),
		...findAll("docs/reference/error-codes.md", ERROR_CODE).map((code) => `error/${code}`),
		...globSync(LOGGING_FILES, { cwd: ROOT }).flatMap((file) => findAll(file, LOG_MESSAGE).map(nameLogEvent)),
	];
}
