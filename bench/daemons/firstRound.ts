/** Measures the README's `npm install && npm run testnet` up to its first round, beside an earlier commit in the same run. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { AlthingError } from "../../crypto/error.ts";
import { buildCommit, ROOT } from "../../scripts/releases/earlierBuild.ts";
import { type Bench, median } from "../bench.ts";
import { cpuSecondsOf, withDescendants } from "../processes.ts";
import { amount } from "../results/results.ts";

const RELEASE_0_4_0 = "d6ae07fd2";

interface Options {
	readonly [name: string]: readonly number[] | string;
	readonly against: string;
	readonly runs: readonly number[];
}

interface Wait {
	/** The build that `npm install` ends with. */
	readonly buildSeconds: number;
	readonly seconds: number;
	readonly cpuSeconds: number;
}

const FIGURES: Readonly<Record<keyof Wait, string>> = {
	seconds: "Time to the first round",
	cpuSeconds: "CPU to the first round",
	buildSeconds: "Time of the build in npm install",
};

export const firstRound: Bench<Options> = {
	name: "first-round",
	summary: "the wait for the first round of the README's testnet, compared with an earlier commit",
	options: {
		against: { description: "the commit to compare with; by default release 0.4.0", default: RELEASE_0_4_0 },
		runs: { description: "alternating runs of each checkout, whose median counts", default: [3] },
	},
	libraries: ["libp2p", "rolldown"],
	notes: [
		"Requires Linux and the repository's history. Both checkouts use the dependencies that are installed here.",
		"Each run deletes reports/package and repeats the build of npm install, so it is the first start after an install.",
	],
	async run({ against, runs }) {
		// The program is reports/package/bin/althing.mjs.
		const earlier = join(await buildCommit(against), "../../../..");
		const [own, other]: [Wait[], Wait[]] = [[], []];
		for (let run = 0; run < runs[0]!; run++) {
			own.push(await timeFirstStart(ROOT));
			other.push(await timeFirstStart(earlier));
		}

		const rows = (Object.keys(FIGURES) as (keyof Wait)[]).map((figure) => {
			const take = (waits: readonly Wait[]) => median(waits.map((wait) => wait[figure]));
			return {
				Figure: FIGURES[figure],
				"This checkout": amount(take(own), "s"),
				[against]: amount(take(other), "s"),
				Ratio: amount(take(own) / take(other)),
			};
		});
		return [{ title: `five nodes, default settings, medians of ${runs[0]} runs`, rows }];
	},
};

/** @throws AlthingError `bench.failed` */
async function timeFirstStart(checkout: string): Promise<Wait> {
	const options = { cwd: checkout, env: { ...process.env, INIT_CWD: checkout } };
	rmSync(join(checkout, "reports/package"), { recursive: true, force: true });
	const buildMs = performance.now();
	execFileSync(process.execPath, ["scripts/prepare.mjs"], options);

	const startedMs = performance.now();
	const testnet = spawn(process.execPath, ["bin/testnet.mjs", "--json"], {
		...options,
		stdio: ["ignore", "pipe", "inherit"],
	});
	const exited = once(testnet, "exit");
	try {
		for await (const line of createInterface({ input: testnet.stdout })) {
			if (JSON.parse(line).event !== "round.first") continue;
			const seconds = (performance.now() - startedMs) / 1000;
			const cpuSeconds = cpuSecondsOf(withDescendants([testnet.pid!]));
			return { buildSeconds: (startedMs - buildMs) / 1000, seconds, cpuSeconds };
		}
		throw new AlthingError("bench.failed", `The testnet in ${checkout} ended before its first round.`);
	} finally {
		testnet.stdout.resume();
		testnet.kill("SIGINT");
		await exited;
	}
}
