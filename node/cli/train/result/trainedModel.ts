/** The result of `althing train`, and the export of its model. */
import { resolve } from "node:path";
import { setTimeout } from "node:timers/promises";
import { AlthingError, hasCode } from "#crypto/error.ts";
import type { Spent, StartedTraining } from "#node/api/jobs/trainings.ts";
import type { RpcClient } from "#node/rpc/client.ts";
import { type DerivationFact, derivationFacts } from "#src/data/derivation/derivationText.ts";
import { type DatasetSchema, privacyUnitOf } from "#src/data/schema.ts";
import { coveredMembers } from "#src/jobs/results/coverage.ts";
import type { ResultSection } from "#src/jobs/results/presentation.ts";
import type { ModelCost } from "#src/learning/formats/modelCostSchema.ts";
import type { AccountUnit } from "#src/privacy/budget/records.ts";
import { heldOutMetrics } from "#src/techniques/training/evaluation/heldOutMetrics.ts";
import type { ShownMetrics } from "#src/techniques/training/evaluation/metricText.ts";
import { labelIn, leadMargin, type ShownLabel } from "#src/techniques/training/evaluation/qualityText.ts";
import { shortId } from "../../common/text.ts";
import { exportModel, type WrittenFile } from "../../models/modelExport.ts";
import { qualityWarnings } from "../baseline.ts";
import type { ExportOptions } from "../options.ts";
import { type Follower, isRecipient, refusalsIn } from "./following.ts";

/** A completed job's model. The metrics are the final model's, on the test set, with noise. */
interface ExportedModel extends ShownMetrics {
	readonly job: string;
	readonly dataset: string;
	readonly files: readonly WrittenFile[];
	/** The label, which names the class whose probability is calibrated. */
	readonly label?: ShownLabel | undefined;
	/** About two standard errors of the difference between `accuracy` and `majorityAccuracy`. */
	readonly accuracyMargin?: number | undefined;
	/** The half width of `accuracyInterval`. */
	readonly accuracyHalfWidth?: number | undefined;
	/** The epsilon that the job spent. It is at most the training's part of the command's. */
	readonly jobEpsilonSpent?: number | undefined;
	/** The cost of all that the model contains, as on its card. It includes releases from before this command. */
	readonly cost: ModelCost;
	/** The ledger's total epsilon for these records, and its limit. Absent if this organization has none of them. */
	readonly budget?: {
		readonly spent: number;
		readonly limit: number;
		readonly delta: number;
		readonly unit?: AccountUnit | undefined;
	};
}

/** The result of a run. */
export interface Trained extends ExportedModel {
	/** The kind of model, and why it was chosen. */
	readonly model?: { readonly kind: string; readonly reason: string } | undefined;
	/** In a federation, the organizations whose records the model covers. */
	readonly participants?: readonly string[] | undefined;
	/** The unit of privacy. With `person`, the metrics count each person once. */
	readonly unit: "record" | "person";
	/** With the unit `person`, the most rows of a person that a round uses. */
	readonly rowsPerPerson?: number | undefined;
	/** In a federation with the unit `person`, the number of participants at which the guarantee covers a person. */
	readonly sitesPerPerson?: number | undefined;
	/** If the job chooses its label or cohort: the cohort, label and features in words and, for a file, its noisy size. */
	readonly cohort?: { readonly size?: number; readonly facts: readonly DerivationFact[] } | undefined;
	/** The parts of the command's epsilon. `size` includes the median number of rows per person. */
	readonly epsilon: Readonly<Spent>;
	/** The guarantee of the command's parts together, at `delta`. They compose, so it can be below their sum. Absent without noise, as are `jobEpsilon` and `delta`. */
	readonly totalEpsilon?: number;
	/** Identifies the job that the node chose, whichever client asked for it. */
	readonly planHash: string;
	/** The job's own epsilon. It is below the training's part if the ledger would otherwise count too much. */
	readonly jobEpsilon?: number;
	readonly delta?: number;
	/** For a training without noise: the job's answer, with the performance on the test set and on the left-out sites. */
	readonly performance?: object | undefined;
	/** The same for people, with the test set first. */
	readonly performanceSections?: readonly ResultSection[] | undefined;
	/** Warnings for the operator. They may contain exact counts. */
	readonly warnings: readonly string[];
}

/** The members sign a model just after its job ends, if their federation has a key. */
const SIGNATURE_WAIT_MS = 5000;
const POLL_MS = 250;

/**
 * The step "report": exports the model of a completed job, and returns it with its facts and warnings.
 * @throws AlthingError `train.not_exported`
 */
export async function reportModel(
	{ client, out, spent }: Follower,
	started: StartedTraining,
	options: ExportOptions & { readonly federation?: boolean | undefined },
): Promise<Trained> {
	const { job, plan } = started;
	const isUnsigned = options.federation && !(await isSigned(client, job));
	const model = await exportTrainedModel(client, started, options);
	const detail = await client.call("job.show", { job });
	if (detail.bucketNames !== undefined && !out.json) {
		const { bucketLegend } = await import("../../models/bucketLegend.ts");
		for (const line of await bucketLegend(client, await client.call("model.show", { job }))) out.note(line);
	}

	const hasRecords = !isRecipient(detail);
	const coverage = options.federation ? detail.coverage : undefined;
	const warnings = [
		...plan.warnings,
		...(coverage?.warnings ?? []).map(({ message }) => message),
		...refusalsIn(detail),
		...(detail.notices ?? []),
		...(await qualityWarnings(
			client,
			model,
			plan.schema as unknown as DatasetSchema,
			detail.promise !== undefined,
		)),
		...(isUnsigned
			? ["The federation has not signed the model. A later `althing model export` may include its signature."]
			: []),
	];
	return {
		...model,
		...(hasRecords && { budget: await fetchBudget(client, started.dataset) }),
		...listPlannedFacts(started),
		participants: coverage && coveredMembers(coverage).map(({ organization }) => organization),
		epsilon: spent,
		performance: detail.answer,
		performanceSections: detail.presentation?.result?.sections,
		warnings: [...new Set(warnings)],
	};
}

async function fetchBudget(client: RpcClient, dataset: string): Promise<NonNullable<Trained["budget"]>> {
	const [account] = (await client.call("budget.show", { dataset })).budgets;
	return {
		spent: account?.epsilonSpent ?? 0,
		limit: account?.epsilon ?? 0,
		delta: account?.delta ?? 0,
		unit: account?.unit,
	};
}

async function isSigned(client: RpcClient, job: string): Promise<boolean> {
	for (let waitedMs = 0; waitedMs < SIGNATURE_WAIT_MS; waitedMs += POLL_MS) {
		if ((await client.call("model.show", { job })).signature !== undefined) return true;
		await setTimeout(POLL_MS);
	}
	return false;
}

function listPlannedFacts({ plan, cohortSize: size }: StartedTraining) {
	const { hash: planHash, model, cost, job } = plan;
	const { rowsPerPerson, sitesPerPerson } = job.privacy as Pick<Trained, "rowsPerPerson" | "sitesPerPerson">;
	const schema = plan.schema as unknown as DatasetSchema;
	return {
		model,
		planHash,
		unit: privacyUnitOf(schema),
		rowsPerPerson,
		sitesPerPerson,
		cohort: schema.derivation && { ...(size !== undefined && { size }), facts: derivationFacts(schema) },
		...(!plan.exact && { jobEpsilon: cost.jobEpsilon, totalEpsilon: cost.epsilon, delta: cost.delta }),
	};
}

/**
 * Writes a completed job's model and card, and returns them with the test metrics.
 * @throws AlthingError `train.not_exported`
 */
async function exportTrainedModel(
	client: RpcClient,
	{ job, dataset }: Pick<ExportedModel, "job" | "dataset">,
	{ format, output, force: replace }: ExportOptions,
): Promise<ExportedModel> {
	const request = { job, format, directory: resolve(output), replace, personal: false };
	const files = await exportModel(client, request).catch((error: unknown) => {
		const why = error instanceof Error ? error.message : String(error);
		throw new AlthingError(
			"train.not_exported",
			`The model is trained, but was not written: ${why} Export it with \`althing model export ${shortId(job)} --format ${hasCode(error, "model.wrong_format") ? "onnx" : format}\`.`,
			{ job },
			{ cause: error },
		);
	});
	const shown = await client.call("model.show", { job });
	const metrics = heldOutMetrics.parse(shown);
	const { accuracyInterval: interval } = metrics;
	return {
		job,
		dataset,
		files,
		jobEpsilonSpent: shown.cost.parts[0]?.epsilon,
		cost: shown.cost,
		...metrics,
		accuracyMargin: leadMargin(metrics),
		accuracyHalfWidth: interval && (interval[1] - interval[0]) / 2,
		label: labelIn(shown),
	};
}
