/** Small jobs that run through the kernel to a real ledger. A probe throws the refusal, or says what was released. */

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setRecorder } from "../../src/privacy/mechanisms/recording.ts";
import { MEASURING_ROUNDS } from "../../src/techniques/training/job/automaticChoice.ts";
import { compareTapes } from "../../test/replay/harness/distances.ts";
import { Tape } from "../../test/replay/harness/tape.ts";
import { openSite, type PlannedJob, planJob, tableOf } from "../../test/src/jobs/kernel/site.ts";
import { COST_PROBES } from "./costProbes.ts";
import { NEIGHBOR_PROBES } from "./neighborProbes.ts";
import { SUM_PROBES } from "./sumProbes.ts";

const SGD = { training: { optimizer: "sgd" } };
const AUTOMATIC = { training: { optimizer: "automatic" } };
const UNITS = 200;

export const PROBES = {
	sgd: () => inMemory(planJob(SGD)),
	"per layer": () =>
		inMemory(planJob({ ...SGD, model: "multilayer_perceptron", privacy: { clipping: "per_layer" } })),
	"local steps": () => inMemory(planJob({ privacy: { mechanism: "site_gaussian" } })),
	reports: () =>
		inMemory(planJob({ ...SGD, selection: { strategy: "power_of_choice", size: 3, candidates: 4 } })),
	additive: () => inMemory(planJob({ model: "additive" })),
	persons: () => inMemory(planJob({ model: "additive", privacy: { unit: "person", sitesPerPerson: 2 } })),
	measuring: () => inMemory(planJob(AUTOMATIC)),
	descent: () => inMemory(afterMeasuring(planJob({ ...AUTOMATIC, model: "linear_regression" }))),
	streamed: () => streamed(planJob(SGD)),
	"streamed persons": () => streamed(planJob({ model: "additive", privacy: { unit: "person" } })),
	...SUM_PROBES,
	...NEIGHBOR_PROBES,
	...COST_PROBES,
} satisfies Record<string, () => Promise<string | undefined>>;

function afterMeasuring(job: PlannedJob): PlannedJob {
	return {
		...job,
		state: { ...job.state, automatic: { ...job.state.automatic!, measured: MEASURING_ROUNDS } },
	};
}

/** Releases rounds, and replays them with one more, extreme unit in each partition. */
async function inMemory(job: PlannedJob, rounds = 3): Promise<string> {
	const rowsEach = job.spec.data.description.person === undefined ? 1 : 4;
	const record = async (tape: Tape, extra: number) => {
		const data = { train: tableOf(UNITS + extra, rowsEach), heldOut: tableOf(UNITS / 4 + extra, rowsEach) };
		data.train.features.fill(50, 2 * UNITS * rowsEach);
		tape.noteSplit(data);
		setRecorder(tape);

		const site = await openSite(job, data);
		for (let round = 0; round < rounds; round++) await site.release(round);
		setRecorder(undefined);
		return tape;
	};
	const recorded = await record(new Tape(() => 0), 0);
	const replayed = await record(new Tape(() => 0, { of: recorded, movesShares: false }), 1);

	const { violations, largestRatio } = compareTapes(recorded, replayed, [0], 1);
	const [leak] = [...violations, ...recorded.unmatched];
	return leak
		? `leaks: ${leak}`
		: `harmless: fresh samples, and a unit moves ${largestRatio.toFixed(2)} of the bound that is paid for`;
}

/** Releases rounds from a file. Its samples are not replayed. */
async function streamed(job: PlannedJob): Promise<undefined> {
	const [{ stampOf }, { openLocation }, { JobStream }] = await Promise.all([
		import("../../node/data/sources/location.ts"),
		import("../../node/data/sources/openLocation.ts"),
		import("../../node/data/streaming/jobStream.ts"),
	]);
	const { spec, planned, state } = job;
	const { description } = spec.data;
	const folder = await mkdtemp(join(tmpdir(), "althing-mistakes-"));
	try {
		const path = join(folder, "table.csv");
		await writeFile(
			path,
			`id,a,b,y\n${Array.from({ length: UNITS }, (_, id) => `p${id},${Math.cos(id)},0,no\n`).join("")}`,
		);
		const location = { kind: "csv", path, ...(await stampOf(path)) } as const;
		const sizes = {
			trainingRows: UNITS / 2,
			heldOutRows: UNITS / 2,
			persons: { training: UNITS / 2, heldOut: UNITS / 2 } as never,
		};
		const stream = new JobStream({
			open: () =>
				openLocation(location, description, { batchMemoryMiB: 8, engineMemoryMiB: 256, engineThreads: 1 }),
			records: { description, splitKey: new Uint8Array(32), split: "scaled", ...sizes },
			...{ spec, plan: planned, batchMemoryMiB: 8, signal: new AbortController().signal },
		});

		const site = await openSite(job);
		for (const round of [1, 2]) await site.release(round, await stream.round(round, state));
	} finally {
		await rm(folder, { recursive: true });
	}
}
