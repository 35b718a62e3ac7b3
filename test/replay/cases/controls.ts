/** Faults planted in the product for the length of a case. The audit must find each, or it proves nothing. */

import { AlthingError } from "../../../crypto/error.ts";
import { Datasets } from "../../../node/data/datasets.ts";
import { gather } from "../../../src/data/dataset.ts";
import { recordsOf } from "../../../src/jobs/kernel/records.ts";
import { mpcWorkerTasks } from "../../../src/techniques/mpc/workerTasks.ts";
import { casesOf } from "../generated/cases.ts";
import { writtenJob } from "../generated/jobs.ts";
import { RECORD_CAP } from "../harness/neighbours.ts";
import { type Case, caseOf, jobCase } from "./case.ts";
import { clinic, withPersons } from "./tables.ts";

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
	writtenJob({
		technique: "differential_privacy",
		model: { kind: "logistic_regression" },
		training: { algorithm: "fedavg", rounds: 2 },
		privacy: { ...histogram.privacy, unit: "client" },
	}),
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
];
