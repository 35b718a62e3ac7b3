/** Runs a regression over columns at two organizations. Their records are already in a common order, as after the PSI. */

import { hashFields } from "#crypto/primitives/hash.ts";
import { JobCache } from "#src/jobs/jobCache.ts";
import type { Specification } from "#src/jobs/specification.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import { EncryptedParty } from "#src/techniques/homomorphic/regression/party.ts";
import type { EncryptedPlan } from "#src/techniques/homomorphic/regression/plan.ts";
import { resultOf } from "#src/techniques/homomorphic/regression/result.ts";
import type { EncryptedJob } from "#src/techniques/homomorphic/regression/specification.ts";
import { encryptedWorkerTasks } from "#src/techniques/homomorphic/regression/workerTasks.ts";
import { splitModelAnswer } from "#src/techniques/vertical/convergence.ts";
import type { VerticalPlan } from "#src/techniques/vertical/verticalPlan.ts";
import type { VerticalJob } from "#src/techniques/vertical/verticalSpec.ts";
import { verticalWorkerTasks } from "#src/techniques/vertical/workerTasks.ts";
import { vectorOf } from "../../src/privacy/kernel/unpaid.ts";
import { offered, pooled, schemaOf, tableOf } from "../tables.ts";
import { agreedJob, EXACT } from "./agreedJob.ts";
import { compute } from "./computation.ts";

/** Who holds which columns of the table `patients`. The submitter also holds the label. */
export interface ColumnSplit {
	readonly label: string;
	readonly submitter: readonly string[];
	readonly other: readonly string[];
}

async function organizationOf(columns: readonly string[], labelColumn?: string) {
	const { columns: all } = schemaOf("patients").features;
	const bounds = labelColumn && all[labelColumn]?.bounds;
	const kind = bounds ? { kind: "number", bounds } : { kind: "class", classes: ["no", "yes"] };
	const { description, parts } = await tableOf("patients", {
		name: "columns",
		label: labelColumn === undefined ? { kind: "none" } : { ...kind, column: labelColumn },
		features: { scale: "symmetric", columns: Object.fromEntries(columns.map((name) => [name, all[name]])) },
		ignore: [...Object.keys(all), "ill"].filter((name) => name !== labelColumn && !columns.includes(name)),
	});
	const records = { kind: "whole", dataset: pooled(parts), digest: hashFields("common order") } as const;
	return { description: { ...description, key: "id" }, records, submitted: labelColumn !== undefined };
}

/** The agreed job, and what each organization's worker is given for it. */
async function agreed<Spec extends Specification, Plan>(
	{ label, submitter, other }: ColumnSplit,
	file: { readonly data?: object } & Readonly<Record<string, unknown>>,
) {
	const organizations = [await organizationOf(submitter, label), await organizationOf(other)];
	const job = agreedJob<Spec, Plan>(
		{ privacy: EXACT, ...file, data: { records: organizations[0]!.records.dataset.rows, ...file.data } },
		organizations.map(({ records, description, submitted }) =>
			offered(records.dataset, description, submitted),
		),
	);
	return { ...job, sites: organizations.map((one) => ({ ...one, spec: job.spec, plan: job.plan })) };
}

/** @returns the job's answer */
export async function runEncrypted(split: ColumnSplit, kind: string, training: object): Promise<object> {
	const file = { technique: "homomorphic_encryption", model: { kind }, training };
	const { spec, plan, sites } = await agreed<EncryptedJob, EncryptedPlan>(split, file);
	const hosts = sites.map((_, party) => new EncryptedParty({ spec, parties: 2, participants: 2, party }));
	const learned = await compute(
		hosts,
		plan.stages,
		async (place, stage) => (await encryptedWorkerTasks.contribute(sites[place] as never, { stage })).result,
	);
	return resultOf(spec, learned.at(-1)!);
}

/** @returns the answer of a `split_logistic_regression` */
export async function runSplitModel(split: ColumnSplit, training: object): Promise<object> {
	const model = { kind: "split_logistic_regression" };
	const file = { technique: "vertical_learning", data: { classes: ["no", "yes"] }, model, training };
	const { spec, jobPlan, sites } = await agreed<VerticalJob, VerticalPlan>(split, file);
	const tasks = sites.map(() => verticalWorkerTasks(new JobCache(2 ** 30)));
	const jobs = sites.map((site) => ({ ...site, jobId: "job", planHash: "plan" }) as never);
	let state = (jobPlan as SumPlan).initialState("job", hashFields("beacon"));
	let own: (Uint8Array | undefined)[] = [];
	const rounds = [];
	for (let round = 0; round < jobPlan.rounds; round++) {
		const outcomes = await Promise.all(
			tasks.map((one, i) => one.contribute(jobs[i]!, { round, state, ...(own[i] && { own: own[i] }) })),
		);
		own = outcomes.map(({ result }) => result.own);
		const sum = outcomes
			.map(({ result }) => vectorOf(result))
			.reduce((a, b) => a.map((value, i) => value + b[i]!));
		const { result } = await tasks[0]!.apply(jobs[0]!, {
			round,
			state,
			sum,
			survivors: sites.length,
		} as never);
		state = result.state;
		rounds.push({ round, evaluationLoss: result.metrics.loss });
	}
	return splitModelAnswer(spec, rounds)!;
}
