/** Compares Althing with other systems in one run on one machine. README.md in this folder describes the method. */
import { mkdir } from "node:fs/promises";
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import buildPackage from "../../scripts/builtPackage.ts";
import type { Bench } from "../bench.ts";
import { amount, type Cells, describeRun, record, type Sustained } from "../results/results.ts";
import { type Environment, install } from "./installation.ts";
import { describePrimitives, measurePrimitives } from "./limits.ts";
import { checkLinks, type Links } from "./links.ts";
import type { Comparison, Variation } from "./rows/comparison.ts";
import { accountant, mpc, psi, steps } from "./rows/computations.ts";
import { distant, loopback, validated } from "./rows/distant.ts";
import { federation } from "./rows/federation.ts";
import { idle, jobs } from "./rows/fleet.ts";
import { sum } from "./rows/sum.ts";
import { largest, noise, quantized, server, slow, transfer } from "./rows/transfer.ts";
import { Runner } from "./runner.ts";
import { requireSandbox } from "./sandbox.ts";
import { cellsOf, emulationCells, publishedCells, publishedWithLimit } from "./table.ts";

const ROOT = join(import.meta.dirname, "../..");
const LOGS = join(ROOT, "reports/peers");
const LIBRARIES = ["libp2p", "onnxruntime-node"];
const SUSTAINED: Record<Sustained, Comparison> = {
	distant,
	validated,
	loopback,
	transfer,
	server,
	quantized,
	noise,
	slow,
	largest,
};
/** These share one table, which is recorded when a run has measured all of them. */
const TABULATED = { sum, steps, accountant, mpc, psi, jobs, idle };
const COMPARISONS = new Map(Object.entries({ federation, ...TABULATED, ...SUSTAINED }));
const NAMES = [...COMPARISONS.keys()].join(", ");

type Options = {
	readonly only: string;
	readonly length: string;
	readonly rounds: readonly number[];
	readonly parameters: readonly number[];
	readonly megabits: readonly number[];
	readonly robustness: string;
	readonly side: string;
	readonly cache: string;
};

export const peers: Bench<Options> = {
	name: "peers",
	summary: "comparison with Flower, NVIDIA FLARE, PyTorch, Opacus, dp-accounting, MPyC and psi.js",
	options: {
		only: { description: `comma-separated rows to measure: ${NAMES}`, default: "all" },
		length: { description: "full, or short to try the set-up", default: "full", choices: ["full", "short"] },
		rounds: { description: "timed rounds of distant, validated and loopback", default: [300] },
		parameters: { description: "size of a large model; 0 leaves the row's own", default: [0] },
		megabits: {
			description: "Mbit/s of each site's link for a large model; 0 leaves the row's own",
			default: [0],
		},
		robustness: {
			description: "robustness.mode of a large model's job",
			default: "default",
			choices: ["default", "none"],
		},
		side: {
			description: "who trains a large model",
			default: "both",
			choices: ["both", "althing", "others"],
		},
		cache: {
			description: "folder that the peers are installed in",
			default: join(process.env.XDG_CACHE_HOME || join(homedir(), ".cache"), "althing/peers"),
		},
	},
	libraries: LIBRARIES,
	notes: [
		"Lower is better in every row. bench/peers/README.md describes the method. A full run updates the benchmarks page.",
		`The rows ${Object.keys(SUSTAINED).join(", ")} are also recorded if --only selects them, unless an option changes a large model's run.`,
		`The rows ${Object.keys(TABULATED).join(", ")} are recorded if --only selects all of them.`,
		"Each system's output is in reports/peers.",
	],
	async run({ only, length, rounds: [rounds = 0], cache, ...large }) {
		const names = only === "all" ? [...COMPARISONS.keys()] : only.split(",");
		const chosen = names.map(comparisonOf);
		if (!Number.isInteger(rounds) || rounds < 1)
			throw new AlthingError("bench.bad_option", "--rounds must be a positive integer.");
		await requireSandbox();
		const runner = new Runner(resolve(cache), LOGS);
		const versions = await installAll(runner.cache, ["numeric", ...chosen.flatMap(({ needs }) => needs)]);
		await buildPackage();
		await mkdir(LOGS, { recursive: true });

		const run = describeRun();
		const isShort = length === "short";
		const variation = variationOf(large);
		const isRecorded = !isShort && Object.values(variation).every((value) => value === undefined);
		const links = chosen.find((comparison) => comparison.links)?.links;
		const probed = links && (await probeLinks(runner, links));
		const machine = await measurePrimitives(runner);
		const rows: Cells[] = [];
		const published: Cells[] = [];
		const emulation: Cells[] = [];
		for (const [place, comparison] of chosen.entries()) {
			const name = names[place]!;
			const measured = await comparison.measure({ runner, machine, isShort, rounds, variation });
			const cells = measured.map(cellsOf);
			for (const row of cells) console.error(Object.values(row).join(" | "));
			rows.push(...cells);
			emulation.push(...emulationCells(name, measured));
			if (isSustained(name)) {
				const peerVersions = pairsOf(versions, ([key]) => key === "nvflare");
				const timed = comparison.timedRounds ?? rounds;
				const setting = [timed === 1 ? "1 timed round" : `${timed} timed rounds`, probed, peerVersions]
					.filter(Boolean)
					.join("; ");
				if (isRecorded) await record(name, { run, setting, rows: cells.map(publishedWithLimit) });
			} else if (comparison !== federation) {
				// The testnet does not run its nodes at default settings.
				published.push(...cells.map(publishedCells));
			}
		}

		if (isRecorded && Object.keys(TABULATED).every((name) => names.includes(name)))
			await record("peers", { run, setting: pairsOf(versions), rows: published });
		return [
			{ title: "comparison", rows },
			...(probed === undefined ? [] : [{ title: probed, rows: emulation }]),
			{ title: "primitives", rows: describePrimitives(machine) },
			{ title: "versions of the peers", rows: [versions] },
		];
	},
};

function variationOf({
	parameters,
	megabits,
	robustness,
	side,
}: Pick<Options, "parameters" | "megabits" | "robustness" | "side">): Variation {
	return {
		parameters: parameters[0] || undefined,
		megabitsPerSecond: megabits[0] || undefined,
		robustness: robustness === "default" ? undefined : robustness,
		side: side === "both" ? undefined : side,
	};
}

function isSustained(name: string): name is Sustained {
	return Object.hasOwn(SUSTAINED, name);
}

function pairsOf(versions: Record<string, string>, isShown = (_: [string, string]) => true): string {
	return Object.entries(versions)
		.filter(isShown)
		.map((pair) => pair.join(" "))
		.join(", ");
}

/**
 * @returns a description of what plain TCP gets on the links
 * @throws AlthingError `bench.wrong_links`
 */
async function probeLinks(runner: Runner, links: Links): Promise<string> {
	const { figures } = await runner.measure("links", "TCP", {
		...runner.python("numeric", "link_probe", {}),
		links,
	});
	checkLinks(links, figures);
	const { roundTripMs, uplink, downlink } = figures;
	return `links measured at ${amount(roundTripMs, "ms")}, ${amount(uplink, "Mbit/s")} up and ${amount(downlink, "Mbit/s")} down`;
}

function comparisonOf(name: string): Comparison {
	const comparison = COMPARISONS.get(name);
	if (comparison !== undefined) return comparison;
	throw new AlthingError("bench.bad_option", `--only takes some of ${NAMES}, not "${name}".`);
}

/** @returns versions by package, and a remark for each environment that could not be installed */
async function installAll(cache: string, needed: readonly Environment[]): Promise<Record<string, string>> {
	const versions: Record<string, string> = {};
	for (const environment of new Set(needed)) {
		console.error(`Preparing ${join(cache, environment)}`);
		try {
			Object.assign(versions, await install(cache, environment));
		} catch (error) {
			console.error(String(error));
			versions[environment] = "failed to install";
		}
	}
	return versions;
}
