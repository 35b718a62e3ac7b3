/** Compares Althing with other systems in one run on one machine. README.md in this folder describes the method. */
import { mkdir } from "node:fs/promises";
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import buildPackage from "../../scripts/builtPackage.ts";
import type { Bench } from "../bench.ts";
import { type Cells, describeRun, record } from "../results/results.ts";
import { type Environment, install } from "./installation.ts";
import { describePrimitives, measurePrimitives } from "./limits.ts";
import type { Comparison } from "./rows/comparison.ts";
import { accountant, mpc, psi, steps } from "./rows/computations.ts";
import { federation } from "./rows/federation.ts";
import { idle, jobs } from "./rows/fleet.ts";
import { sum } from "./rows/sum.ts";
import { Runner } from "./runner.ts";
import { requireSandbox } from "./sandbox.ts";
import { cellsOf, publishedCells } from "./table.ts";

const ROOT = join(import.meta.dirname, "../..");
const LOGS = join(ROOT, "reports/peers");
const LIBRARIES = ["libp2p", "onnxruntime-node"];
const COMPARISONS = new Map(Object.entries({ federation, sum, steps, accountant, mpc, psi, jobs, idle }));
const NAMES = [...COMPARISONS.keys()].join(", ");

type Options = { readonly only: string; readonly length: string; readonly cache: string };

export const peers: Bench<Options> = {
	name: "peers",
	summary: "comparison with Flower, NVIDIA FLARE, PyTorch, Opacus, dp-accounting, MPyC and psi.js",
	options: {
		only: { description: `comma-separated rows to measure: ${NAMES}`, default: "all" },
		length: { description: "full, or short to try the set-up", default: "full", choices: ["full", "short"] },
		cache: {
			description: "folder that the peers are installed in",
			default: join(process.env.XDG_CACHE_HOME || join(homedir(), ".cache"), "althing/peers"),
		},
	},
	libraries: LIBRARIES,
	notes: [
		"Lower is better in every row. bench/peers/README.md describes the method. A full run updates the benchmarks page.",
		"Each system's output is in reports/peers.",
	],
	async run({ only, length, cache }) {
		const chosen = only === "all" ? [...COMPARISONS.values()] : only.split(",").map(comparisonOf);
		await requireSandbox();
		const runner = new Runner(resolve(cache), LOGS);
		const versions = await installAll(runner.cache, ["numeric", ...chosen.flatMap(({ needs }) => needs)]);
		await buildPackage();
		await mkdir(LOGS, { recursive: true });

		const run = describeRun();
		const machine = await measurePrimitives(runner);
		const rows: Cells[] = [];
		const published: Cells[] = [];
		for (const comparison of chosen) {
			const measured = (await comparison.measure({ runner, machine, isShort: length === "short" })).map(
				cellsOf,
			);
			rows.push(...measured);
			// The testnet does not run its nodes at default settings.
			if (comparison !== federation) published.push(...measured.map(publishedCells));
		}

		if (only === "all" && length === "full") {
			const setting = Object.entries(versions)
				.map((pair) => pair.join(" "))
				.join(", ");
			await record("peers", { run, setting, rows: published });
		}
		return [
			{ title: "comparison", rows },
			{ title: "primitives", rows: describePrimitives(machine) },
			{ title: "versions of the peers", rows: [versions] },
		];
	},
};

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
