/**
 * `althing train`: trains a differentially private model on one local file (central DP) and reports its
 * privacy cost.
 */

import { resolve } from "node:path";
import { setTimeout } from "node:timers/promises";
import { AlthingError, hasCode } from "../../../crypto/error.ts";
import { type DerivationFact, derivationFacts } from "../../../src/data/derivation/derivationText.ts";
import { privacyUnitOf } from "../../../src/data/schema.ts";
import type { AccountUnit } from "../../../src/privacy/budget/records.ts";
import type { ShownMetrics } from "../../../src/techniques/training/evaluation/metricText.ts";
import type { RpcClient } from "../../rpc/client.ts";
import type { Session } from "../common/session.ts";
import { exportModel, type WrittenFile } from "../models/modelExport.ts";
import { againstMajority, constantWarning } from "./baseline.ts";
import { medianRows, noisyCounts } from "./countQuery.ts";
import type { TrainOptions } from "./options.ts";
import { prepare } from "./registration.ts";
import { charging, check, jobFor, type Prepared, READING, type Run } from "./run.ts";
import { type Size, sizeFrom } from "./trainingJob.ts";

/** The result of a run. The metrics are the final model's, on the test set, with noise. */
export interface Trained extends ShownMetrics {
	readonly job: string;
	readonly dataset: string;
	readonly files: readonly WrittenFile[];
	/** The unit of privacy. With `person`, the metrics count each person once. */
	readonly unit: "record" | "person";
	/** With the unit `person`, the most rows of a person that a round uses. */
	readonly rowsPerPerson?: number | undefined;
	/** With a cohort flag: the noisy number of records or persons, and the cohort, label and features in words. */
	readonly cohort?: { readonly size: number; readonly facts: readonly DerivationFact[] } | undefined;
	/** The parts of the command's epsilon. `size` includes the median number of rows per person. */
	readonly epsilon: Readonly<Run["spent"]>;
	readonly delta: number;
	/** The ledger's total epsilon for these records, and its limit. */
	readonly budget: {
		readonly spent: number;
		readonly limit: number;
		readonly unit?: AccountUnit | undefined;
	};
	/** The noisy fraction of records in the most frequent class. */
	readonly majorityAccuracy?: number | undefined;
	/** About two standard errors of the difference between the two accuracies. */
	readonly accuracyMargin?: number | undefined;
	/** Warnings for the operator. They may contain exact counts. */
	readonly warnings: readonly string[];
}

const POLL_MS = 250;

/** @throws AlthingError `train.*`, `data.*` and the node's refusals. Each reports the budget spent so far. */
export async function train(
	{ out }: Session,
	client: RpcClient,
	file: string,
	options: TrainOptions,
): Promise<Trained> {
	const spent = { description: 0, size: 0, training: 0 };
	const run: Run = { client, out, path: resolve(file), options, spent, warnings: [] };
	try {
		return await trainOn(run, await prepare(run));
	} catch (error) {
		throw withCost(error, spent);
	}
}

/** Adds the privacy budget spent so far to an error's message. */
export function withCost(
	error: unknown,
	spent: Run["spent"] = { description: 0, size: 0, training: 0 },
): AlthingError {
	const { code, message, facts } =
		error instanceof AlthingError
			? error
			: { code: "cli.failed", message: error instanceof Error ? error.message : String(error), facts: {} };
	const epsilonSpent = spent.description + spent.size + spent.training;
	const figure = (epsilon: number): number => Number(epsilon.toPrecision(3));
	const cost =
		epsilonSpent === 0
			? "No privacy budget was spent."
			: `This run spent epsilon ${figure(epsilonSpent)} at most: ${figure(spent.description)} on the schema, ${figure(spent.size)} on counting records, ${figure(spent.training)} on training.`;
	return new AlthingError(code, `${message}\n${cost}`, { ...facts, epsilonSpent }, { cause: error });
}

async function trainOn(run: Run, prepared: Prepared): Promise<Trained> {
	const { dataset, schema, publicTrainingRows, shares } = prepared;
	const { client, options, spent, warnings } = run;
	const counts = await noisyCounts(run, prepared);
	const size = sizeFrom(counts, shares.sizeEpsilon, publicTrainingRows);
	// Three standard deviations of the sum of the counts' Laplace noise.
	if (schema.derivation !== undefined && size.rows < (3 * Math.sqrt(2 * counts.length)) / shares.sizeEpsilon)
		warnings.push("Within the noise of its count, the cohort is empty. Check --where and the label.");
	const spec = await sizedJob(run, prepared, size);
	const { id: job } = await charging(run, "training", shares.training.epsilon, () =>
		client.call("job.submit", { spec }, READING),
	);
	await completed(run, job);
	const { format, force: replace } = options;
	const files = await exportModel(client, {
		job,
		format,
		directory: resolve(options.output),
		replace,
		personal: false,
	}).catch((error: unknown) => {
		const why = error instanceof Error ? error.message : String(error);
		throw new AlthingError(
			"train.not_exported",
			`The model is trained, but was not written: ${why} Export it with \`althing model export ${job.slice(0, 12)}\`.`,
			{ job },
			{ cause: error },
		);
	});
	const { accuracy, accuracyInterval, meanError, meanErrorInterval, tooNoisy } = await client.call(
		"model.show",
		{ job },
	);
	const [account] = (await client.call("budget.show", { dataset })).budgets;
	const compared =
		accuracy === undefined || tooNoisy
			? undefined
			: againstMajority(accuracy, accuracyInterval!, counts, shares);
	const isClassifier = schema.label.kind === "class";
	const useless =
		compared?.warning ?? (isClassifier ? await constantWarning(client, job, schema) : undefined);
	return {
		job,
		dataset,
		files,
		unit: privacyUnitOf(schema),
		rowsPerPerson: spec.privacy.rowsPerPerson as number | undefined,
		cohort: schema.derivation && { size: Math.round(size.rows), facts: derivationFacts(schema) },
		epsilon: spent,
		delta: options.delta,
		budget: { spent: account?.epsilonSpent ?? 0, limit: account?.epsilon ?? 0, unit: account?.unit },
		accuracy,
		accuracyInterval,
		meanError,
		meanErrorInterval,
		tooNoisy,
		majorityAccuracy: compared?.majorityAccuracy,
		accuracyMargin: compared?.margin,
		warnings: [...new Set(warnings), ...(useless === undefined ? [] : [useless])],
	};
}

/** Returns the job for the noisy size. Close to a limit, it may not fit although the one checked earlier does. */
async function sizedJob(run: Run, prepared: Prepared, size: Size) {
	const { options, warnings } = run;
	const rowsPerPerson = options.rowsPerPerson ?? (await medianRows(run, prepared));
	const wanted = jobFor({ ...options, rowsPerPerson }, prepared, size);
	try {
		await check(run, prepared, { dataset: prepared.dataset, spec: wanted, stream: prepared.stream });
		return wanted;
	} catch (error) {
		if (hasCode(error, "data.needs_stream")) throw error;
		if (prepared.schema.derivation !== undefined && error instanceof AlthingError)
			warnings.push(
				`The settings follow the size of the whole file, because those for the cohort were refused. ${error.message}`,
			);
		return jobFor(options, prepared);
	}
}

/**
 * Follows the job to its end.
 * @throws AlthingError `train.failed` with the node's reason
 */
async function completed({ client, out, spent }: Run, job: string): Promise<void> {
	let reported = 0;
	for (;;) {
		const { state, reason, round, rounds } = await client.call("job.status", { job });
		if (round - reported >= rounds / 10) {
			out.note(`trained ${round} of ${rounds} rounds`);
			reported = round;
		}
		if (state === "completed") return;
		if (["failed", "aborted", "rejected", "waiting"].includes(state)) {
			const { rows } = await client.call("budget.report", { job });
			if (rows.length === 0) spent.training = 0;
			throw new AlthingError("train.failed", `The training is ${state}: ${reason ?? "see the node's log"}.`, {
				job,
			});
		}
		await setTimeout(POLL_MS);
	}
}
