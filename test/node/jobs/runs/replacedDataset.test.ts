/** A dataset that is removed and added again, with other records, while a job trains on it. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import type { Budgets } from "#node/budget/budgets.ts";
import { Datasets } from "#node/data/datasets.ts";
import { LocalWork } from "#node/jobs/tasks/localWork.ts";
import { isFree } from "#src/privacy/budget/charges.ts";
import { ComputingNodes, type TableFile } from "./computingNodes.ts";
import { ROWS, STUDY, schema, TRAINING } from "./wardJobs.ts";

const SLOW = { tags: "slow", timeout: 100_000 };
const WAIT = { timeout: 40_000, interval: 100 };

/** Starts one node for each file. The second node's dataset can be replaced. */
async function openNodes(technique: string, files: readonly TableFile[]) {
	onTestFinished(() => void vi.restoreAllMocks());
	const opened = vi.spyOn(Datasets, "open");
	const folder = await mkdtemp(join(tmpdir(), "althing-replaced-"));
	onTestFinished(() => rm(folder, { recursive: true }));
	const policy = { techniques: [technique] as never, maximumMemoryMiB: 4096 };
	const all = await ComputingNodes.withFiles("ward", files, policy);
	onTestFinished(() => all.close());
	const datasets: Datasets = await opened.mock.results[1]!.value;

	const replace = async (file: string, csv: string, stream = false) => {
		const path = join(folder, file);
		await datasets.remove({ name: "ward" });
		await writeFile(path, csv);
		await datasets.add({ name: "ward", path, description: files[1]!.schema, accept: true, stream });
	};
	const beforeRound = (round: number, act: () => Promise<void>) => {
		const { streamed } = LocalWork.prototype;
		let acted: Promise<void> | undefined;
		vi.spyOn(LocalWork.prototype, "streamed").mockImplementation(async function (this: LocalWork, ...given) {
			if (this.self === all.keys[1]!.peer && given[1] >= round) {
				acted ??= act();
				await acted;
			}
			return streamed.apply(this, given);
		});
	};
	const start = async (spec: object) => {
		const { id: job } = await all.nodes[0]!.jobs.submit({ spec: spec as never });
		await vi.waitFor(async () => {
			for (const { jobs } of all.nodes) if (jobs.waitingForPerson().length > 0) await jobs.approve({ job });
			const { round, state, reason } = await all.nodes[1]!.jobs.show({ job });
			expect(round, `${state}: ${reason}`).toBeGreaterThan(0);
		}, WAIT);
		return job;
	};
	return { all, replace, beforeRound, start };
}

const EXACT = {
	...TRAINING,
	training: { algorithm: "fedavg", rounds: 5, localEpochs: 1, localLearningRate: 0.5, localBatch: 32 },
	privacy: { mechanism: "none" },
	aggregation: { updateNormBound: 10 },
};

const writeDeaths = (died: string) =>
	["age,died", ...Array.from({ length: ROWS }, (_, row) => `${20 + (row % 70)},${died}`)].join("\n");

it.for([
	["in memory", "first.csv", false],
	["streamed from the same path", "first.csv", true],
	["streamed from another path", "second.csv", true],
] as const)("trains the later rounds on the new records: %s", SLOW, async ([, file, stream]) => {
	const files = [0, 1, 2].map(() => ({ schema, csv: writeDeaths("no") }));
	const { all, replace, beforeRound, start } = await openNodes("federated_learning", files);
	await replace("first.csv", writeDeaths("no"), stream);
	beforeRound(3, () => replace(file, writeDeaths("yes"), stream));

	await all.answersOf(await start(EXACT));
	const lossIn = (round: number) =>
		all.nodes[0]!.models.find((one) => one.round === round)!.commonMetrics.loss!;
	// The first deaths surprise the model, which then learns from them.
	expect(lossIn(3)).toBeGreaterThan(2 * lossIn(2));
	expect(lossIn(4)).toBeLessThan(lossIn(3));
});

it(
	"finishes a round whose streamed dataset was replaced by one in memory during the pass",
	SLOW,
	async () => {
		const files = [0, 1, 2].map(() => ({ schema, csv: writeDeaths("no") }));
		const { all, replace, start } = await openNodes("federated_learning", files);
		await replace("first.csv", writeDeaths("no"), true);
		const { streamed } = LocalWork.prototype;
		vi.spyOn(LocalWork.prototype, "streamed").mockImplementation(async function (this: LocalWork, ...given) {
			const part = await streamed.apply(this, given);
			if (part !== undefined && given[1] === 2) await replace("second.csv", writeDeaths("yes"));
			return part;
		});

		await all.answersOf(await start(EXACT));
		expect(all.nodes[0]!.models.find(({ round }) => round === 4)!.commonMetrics.accuracy).toBeLessThan(1);
	},
);

/** The same patients in each export. Only a column that the schema ignores differs. */
function writeExport(day: string): TableFile & { csv: string } {
	const rows = Array.from({ length: 400 }, (_, row) => `${20 + row / 10},${row % 3 ? "no" : "yes"},${day}`);
	return { schema: { ...schema, ignore: ["exported"] }, csv: ["age,died,exported", ...rows].join("\n") };
}

const CORRELATED = { correlation: "banded", minimumSeparation: 4 };

function describePrivateJob(description: object, privacy: object) {
	return {
		...TRAINING,
		data: { set: "ward", description },
		training: { rounds: 4, expectedBatch: 400 },
		privacy: { ...TRAINING.privacy, mechanism: "distributed_gaussian", clippingNorm: 1, ...privacy },
	};
}

it.for([
	["independent", { samplingRate: 0.5 }],
	["correlated", CORRELATED],
] as const)(
	"charges no round on the earlier records to the new split: %s noise",
	SLOW,
	async ([, privacy]) => {
		const files = [0, 1, 2].map(() => writeExport("monday"));
		const { all, replace, start } = await openNodes("federated_learning", files);
		const { run } = LocalWork.prototype;
		let replaced: Promise<void> | undefined;
		vi.spyOn(LocalWork.prototype, "run").mockImplementation(async function (this: LocalWork, ...given) {
			const result = await run.apply(this, given);
			const [, task] = given;
			const isThird =
				task.kind === "site" && task.name === "contribute" && (task.task as { round: number }).round === 2;
			if (this.self === all.keys[1]!.peer && isThird) {
				replaced ??= replace("again.csv", writeExport("tuesday").csv);
				await replaced;
			}
			return result;
		});

		const job = await start(describePrivateJob(files[0]!.schema, privacy));
		const { jobs, budgets } = all.nodes[1]!;
		await vi.waitFor(async () => {
			expect((await jobs.show({ job })).reason).toContain("was replaced during that round");
		}, WAIT);
		expect(budgets.ledger.chargesOf(job, 2)).toEqual([]);
		await jobs.resume({ job });
		await all.answersOf(job);
	},
);

const listPaidRounds = ({ ledger }: Budgets, job: string) =>
	ledger
		.history(job)
		.filter((charge) => charge.partition === "train" && !isFree(charge))
		.map(({ round }) => round);

it.for([
	["independent", { samplingRate: 0.5 }, [0, 1, 2, 3]],
	["correlated", CORRELATED, [0]],
] as const)(
	"charges no round whose dataset is replaced while its charge is being priced: %s noise",
	SLOW,
	async ([, privacy, paidRounds]) => {
		const files = [0, 1, 2].map(() => writeExport("monday"));
		const { all, replace, start } = await openNodes("federated_learning", files);
		const { jobs, budgets } = all.nodes[1]!;
		const charge = budgets.charge.bind(budgets);
		let replaced: Promise<void> | undefined;
		vi.spyOn(budgets, "charge").mockImplementation(async (requests, requireRoom) => {
			if (requests[0]!.round === 2) replaced ??= replace("again.csv", writeExport("tuesday").csv);
			await replaced;
			return charge(requests, requireRoom);
		});

		const job = await start(describePrivateJob(files[0]!.schema, privacy));
		await vi.waitFor(async () => {
			expect((await jobs.show({ job })).reason).toContain("was replaced during that round");
		}, WAIT);
		expect(budgets.ledger.chargesOf(job, 2)).toEqual([]);
		await jobs.resume({ job });
		await vi.waitFor(async () => {
			const { state, reason } = await jobs.show({ job });
			expect(state, reason).toBe("completed");
		}, WAIT);
		expect(listPaidRounds(budgets, job)).toEqual(paidRounds);
	},
);

it("resumes correlated noise on a dataset that was replaced while the budget was frozen", SLOW, async () => {
	const files = [0, 1, 2].map(() => writeExport("monday"));
	const { all, replace, start } = await openNodes("federated_learning", files);
	const { jobs, budgets } = all.nodes[1]!;
	const charge = budgets.charge.bind(budgets);
	let isFrozen = true;
	vi.spyOn(budgets, "charge").mockImplementation(async (requests, requireRoom) => {
		if (isFrozen && requests[0]!.round === 2)
			throw new AlthingError("budget.frozen", "The budget is frozen.");
		return charge(requests, requireRoom);
	});

	const job = await start(describePrivateJob(files[0]!.schema, CORRELATED));
	await vi.waitFor(async () => expect((await jobs.show({ job })).reason).toContain("is frozen"), WAIT);
	await replace("again.csv", writeExport("tuesday").csv);
	isFrozen = false;
	await jobs.resume({ job });
	await vi.waitFor(async () => {
		const { state, reason } = await jobs.show({ job });
		expect(state, reason).toBe("completed");
	}, WAIT);
	expect(listPaidRounds(budgets, job)).toEqual([0]);
	expect(JSON.stringify(await jobs.show({ job }))).toContain("job.records_omitted");
});

it.for([
	[4, [0]],
	[8, [0, 2]],
] as const)(
	"pays for a cycle of correlated noise again, or omits records that may be used twice: %i rounds",
	SLOW,
	async ([rounds, paidRounds]) => {
		const files = [0, 1, 2].map(() => writeExport("monday"));
		const { all, replace, beforeRound, start } = await openNodes("federated_learning", files);
		beforeRound(2, () => replace("again.csv", writeExport("tuesday").csv));

		const spec = describePrivateJob(files[0]!.schema, CORRELATED);
		const job = await start({ ...spec, training: { ...spec.training, rounds } });
		await all.answersOf(job);
		expect(listPaidRounds(all.nodes[2]!.budgets, job)).toEqual([0, 4].slice(0, rounds / 4));
		expect(listPaidRounds(all.nodes[1]!.budgets, job)).toEqual(paidRounds);
		expect(JSON.stringify(await all.nodes[1]!.jobs.show({ job }))).toContain("job.records_omitted");
	},
);

it(
	"stops a study whose rows changed only in an ignored column, which can move them to the test set",
	SLOW,
	async () => {
		const files = [0, 1, 2].map(() => writeExport("monday"));
		const { all, replace, beforeRound, start } = await openNodes("study", files);
		beforeRound(2, () => replace("again.csv", writeExport("tuesday").csv));

		const job = await start({ ...STUDY, data: { set: "ward", description: files[0]!.schema } });
		await vi.waitFor(async () => {
			expect((await all.nodes[1]!.jobs.show({ job })).reason).toContain("must read the same records");
		}, WAIT);
	},
);

const PATIENTS = Array.from({ length: 300 }, (_, index) => index + 1);

function describeTable(column: string, patients: readonly number[]): TableFile & { csv: string } {
	const features = { scale: "none", columns: { [column]: { kind: "number", bounds: [0, 1] } } };
	const rows = patients.map((patient) => `${patient},${patient % 2}`);
	return {
		schema: { name: column, key: "patient", features },
		csv: [`patient,${column}`, ...rows].join("\n"),
	};
}

it("stops a vertical job whose rows were reordered, until the original is added again", SLOW, async () => {
	const files = ["severity", "marker", "age"].map((column) => describeTable(column, PATIENTS));
	const { all, replace, beforeRound, start } = await openNodes("vertical_learning", files);
	const reversed = describeTable("marker", PATIENTS.toReversed()).csv;
	beforeRound(2, () => replace("reversed.csv", reversed));

	const job = await start({
		name: "split",
		technique: "vertical_learning",
		data: {
			set: "ward",
			records: 280,
			maximumRecords: 400,
			classes: ["no", "yes"],
			label: "ill",
			at: {
				[all.keys[0]!.peer]: { derive: { ill: { expression: "severity > 0" } }, features: ["severity"] },
			},
		},
		model: { kind: "split_logistic_regression" },
		training: { epochs: 2, batch: 140 },
		privacy: { mechanism: "none" },
		aggregation: { minimumSurvivors: 3 },
	});
	await vi.waitFor(async () => {
		const shown = await all.nodes[1]!.jobs.show({ job });
		expect(shown).toMatchObject({ state: "waiting", reason: expect.stringContaining("or their order") });
	}, WAIT);

	await replace("original.csv", files[1]!.csv);
	await all.nodes[1]!.jobs.resume({ job });
	await all.answersOf(job);
	expect(all.fatal).toEqual([]);
});
