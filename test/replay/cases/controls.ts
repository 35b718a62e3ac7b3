/** Faults planted in the product for the length of a case. The audit must find each, or it proves nothing. */

import { AlthingError } from "#crypto/error.ts";
import { Datasets } from "#node/data/datasets.ts";
import { PlannedRounds } from "#node/data/streaming/plannedRounds.ts";
import { Contributor } from "#protocols/aggregation/participant/contributor.ts";
import { gather } from "#src/data/dataset.ts";
import { recordsOf } from "#src/jobs/kernel/records.ts";
import { mpcWorkerTasks } from "#src/techniques/mpc/workerTasks.ts";
import { LocalTrainer } from "#src/techniques/training/local/contribution.ts";
import { Rehearsal } from "#src/techniques/training/local/rehearsal.ts";
import { casesOf } from "../generated/cases.ts";
import { writtenJob } from "../generated/jobs.ts";
import { RECORD_CAP } from "../harness/neighbours.ts";
import { nodeContext } from "../process/nodeContext.ts";
import { type Case, caseOf, jobCase, merged } from "./case.ts";
import { clinic, withPersons } from "./tables.ts";

type PadArguments<Result> = Parameters<typeof Rehearsal.prototype.pad<Result>>;

const tables = clinic();

/** The case, with one method of the product replaced while it runs. */
function planted<Owner, Name extends keyof Owner>(
	audited: Case,
	owner: Owner,
	name: Name,
	faulty: (real: Owner[Name]) => Owner[Name],
): Case {
	const act: Case["act"] = async (run) => {
		const real = owner[name];
		owner[name] = faulty(real);
		try {
			await audited.act(run);
		} finally {
			owner[name] = real;
		}
	};
	return { ...audited, act };
}

const histogram = {
	name: "audited",
	technique: "secure_mpc",
	protocol: "secret_sharing",
	data: { set: "clinic" },
	program: { name: "histogram", by: [{ column: "age", edges: [-1e31, 50, 1e31] }] },
	privacy: { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6 },
};

const perPerson = {
	name: "audited",
	technique: "differential_privacy",
	data: { set: "clinic" },
	model: { kind: "multilayer_perceptron", hidden: [4] },
	training: { algorithm: "fedsgd", rounds: 1, expectedBatch: 2000 },
	privacy: { ...histogram.privacy, unit: "person", samplingRate: 0.5, clippingNorm: 0.1 },
};

const [emptyCohort] = casesOf(
	await writtenJob({
		technique: "differential_privacy",
		model: { kind: "logistic_regression" },
		training: { algorithm: "fedavg", rounds: 2 },
		privacy: { ...histogram.privacy, unit: "client" },
	}),
);

const EXTREME = { only: /training record with extreme/ };

/** The cohort is empty on the dataset, and has one record on its neighbor. */
const onCohort = {
	name: "audited",
	technique: "differential_privacy",
	data: { set: "clinic", where: "abs(age) > 1000" },
	model: { kind: "logistic_regression" },
	training: { algorithm: "fedsgd", rounds: 1, expectedBatch: 400 },
	privacy: { ...histogram.privacy, samplingRate: 1, clippingNorm: 0.1 },
};

const withSpare = merged(onCohort, {
	technique: "federated_learning",
	// The survivors differ only in a round that selects node 0, and the draws differ between checkouts.
	training: { rounds: 5 },
	selection: { strategy: "uniform", size: 2 },
});

/** The case, in which node 0 gives no input if its cohort has a record. The spare participant then takes its place. */
function leavingWithCohort(audited: Case): Case {
	let hasCohort = false;
	const noting = planted(
		audited,
		Datasets.prototype,
		"parts",
		(real) =>
			async function (this: Datasets, ...given) {
				const parts = await real.apply(this, given);
				if (nodeContext.getStore() === 0) hasCohort = parts.train.rows > 0;
				return parts;
			},
	);
	return planted(
		noting,
		Contributor.prototype,
		"provideInput",
		(real) =>
			function (this: Contributor, input, publicPart, out) {
				if (hasCohort && nodeContext.getStore() === 0) this.absent(out);
				else real.call(this, input, publicPart, out);
			},
	);
}

const streamedCase = (name: string, rounds: number, samplingRate: number) =>
	jobCase(
		name,
		clinic("class", { stream: true }),
		merged(onCohort, { data: { where: undefined }, training: { rounds }, privacy: { samplingRate } }),
		{ ...EXTREME, members: 1 },
	);

export const CONTROLS: readonly Case[] = [
	planted(
		jobCase("a cap lets one record displace another", tables, histogram, { only: /cap/ }),
		mpcWorkerTasks,
		"contribute",
		(real) => (job, task) => {
			const records = recordsOf(job);
			if (records?.kind !== "whole") return real(job, task);
			const first = Int32Array.from({ length: Math.min(RECORD_CAP, records.dataset.rows) }, (_, row) => row);
			return real({ ...job, records: { kind: "whole", dataset: gather(records.dataset, first) } }, task);
		},
	),
	planted(
		caseOf(
			"an answer holds an exact count",
			tables,
			async (run) => void (await run.ask("data.show", { name: "clinic" })),
			{ members: 1, only: /^last/ },
		),
		Datasets.prototype,
		"show",
		(real) =>
			async function (this: Datasets, params, context) {
				const shown = await real.call(this, params, context);
				const { trainingRows, heldOutRows } = this.require(params.name);
				return { ...shown, warnings: [`${trainingRows + heldOutRows} records`] };
			},
	),
	planted(
		jobCase("a job bounds rows, not persons", withPersons(tables), perPerson, {
			members: 1,
			only: /^training.* equal/,
		}),
		Datasets.prototype,
		"parts",
		(real) =>
			async function (this: Datasets, ...given) {
				const parts = await real.apply(this, given);
				const personStarts = Uint32Array.from({ length: parts.train.rows + 1 }, (_, row) => row);
				return { ...parts, train: { ...parts.train, personStarts } };
			},
	),
	planted(
		{ ...emptyCohort!, name: "a job fails unless its cohort is empty", only: /^training/ },
		Datasets.prototype,
		"parts",
		(real) =>
			async function (this: Datasets, ...given) {
				const parts = await real.apply(this, given);
				if (parts.train.rows > 0) throw new AlthingError("learning.invalid_argument", "A planted error.");
				return parts;
			},
	),
	leavingWithCohort(
		jobCase("a participant leaves the sum unless its cohort is empty", tables, withSpare, {
			...EXTREME,
			movesShares: false,
		}),
	),
	planted(
		jobCase("a rehearsal changes the model", tables, merged(onCohort, { data: { where: "age > 50" } }), {
			...EXTREME,
			members: 1,
		}),
		LocalTrainer.prototype,
		"contribute",
		(real) => {
			// The trainer of the blank records shares this count with that of the cohort.
			let steps = 0;
			return function (this: LocalTrainer, round, state, ...rest) {
				const parameters = state.parameters.map((value) => value + steps);
				steps++;
				return real.call(this, round, { ...state, parameters }, ...rest);
			};
		},
	),
	planted(
		jobCase("a rehearsal releases the cohort", tables, onCohort, { ...EXTREME, members: 1 }),
		Rehearsal.prototype,
		"pad",
		(real) =>
			function <Result>(this: Rehearsal, ...[round, streamed, , work]: PadArguments<Result>) {
				let rehearsed: Promise<Result> | undefined;
				const once = () => (rehearsed ??= work());
				return real.call(this, round, streamed, once, once) as Promise<Result>;
			},
	),
	planted(
		streamedCase("a stamp understates the rate", 1, 0.5),
		PlannedRounds.prototype,
		"stampedBatchesOf",
		(real) =>
			async function (this: PlannedRounds, round) {
				// A stamp shares its `sampling` with the private schedule, so one without batches gives access to that.
				this.batchesOf = async () => [];
				const { stamp } = await real.call(this, round);
				this.batchesOf = PlannedRounds.prototype.batchesOf;

				const claimed = structuredClone(stamp!);
				Object.assign(stamp!.sampling, { rate: 1 });
				return { ...(await real.call(this, round)), stamp: claimed };
			},
	),
	planted(
		streamedCase("a used sample gets a new stamp", 2, 1),
		PlannedRounds.prototype,
		"batchesOf",
		(real) => {
			let used: Awaited<ReturnType<typeof real>> | undefined;
			return async function (this: PlannedRounds, round) {
				const batches = used ?? (await real.call(this, round));
				used = structuredClone(batches);
				return batches;
			};
		},
	),
];
