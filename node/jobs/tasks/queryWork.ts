/** Worker tasks for differentially private queries on this organization's own records. */

import { AlthingError } from "#crypto/error.ts";
import type { CodedRecords } from "#src/data/dataset.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { labelNamesOf } from "#src/data/schema.ts";
import { freezePrivacyKeys } from "#src/jobs/kernel/frozenKeys.ts";
import { answerCells } from "#src/jobs/kernel/releaseCells.ts";
import type { PrivacyEvent } from "#src/privacy/accounting/events.ts";
import { PARTITIONS } from "#src/privacy/budget/records.ts";
import { latticeSlack } from "#src/privacy/integerNoise.ts";
import { requireAsStated } from "#src/privacy/kernel/allowance.ts";
import { requireCovered } from "#src/privacy/kernel/coverage.ts";
import { Noise } from "#src/privacy/kernel/noise.ts";
import type { Noised } from "#src/privacy/kernel/opaque.ts";
import { seal, unseal } from "#src/privacy/kernel/sealing.ts";
import type { CellSum } from "#src/privacy/kernel/sumCells.ts";
import { requireSlackFits } from "#src/privacy/slack.ts";
import type { QueryAnswer } from "#src/techniques/queries/answer.ts";
import { planLocally } from "#src/techniques/queries/local.ts";
import {
	type QueryRelease,
	type ReleasedAnswer,
	releaseEvent,
	releaseQueries,
} from "#src/techniques/queries/release.ts";
import type { QuerySpec } from "#src/techniques/queries/spec.ts";
import { sumRecords } from "#src/techniques/queries/streamedSums.ts";

/** The public facts about the queried dataset. */
export interface QueriedData {
	readonly description: DatasetSchema;
	readonly columns: readonly string[];
}

/** One query with noise, or several by the exponential mechanism over their public answers. */
export type Question =
	| { readonly kind: "query"; readonly spec: QuerySpec }
	| { readonly kind: "release"; readonly spec: QueryRelease };

/** The cost of an answer. It is public, and computed before any record is read. */
export interface QuestionCost {
	readonly mechanism: string;
	readonly event: PrivacyEvent;
	readonly totalVariationDistance: number;
}

export type QuestionAnswer = QueryAnswer | readonly ReleasedAnswer[];

/**
 * Plans a query and runs it on an empty dataset, so that an unknown column is reported before anything is
 * charged.
 * @throws AlthingError `query.*`, `privacy.*`
 */
export function costOfQuestion(data: QueriedData, question: Question): QuestionCost {
	const { label } = data.description;
	const features = columnsOf(data.description.features);
	const dataset = {
		features: new Float64Array(0),
		labels: new Float64Array(0),
		rows: 0,
		columns: data.columns,
		labelNames: labelNamesOf(label),
	};
	if (question.kind === "release") {
		releaseQueries({ dataset, label, features }, question.spec);
		return { mechanism: "exponential", event: releaseEvent(question.spec), totalVariationDistance: 0 };
	}

	const spec = freezePrivacyKeys(question.spec);
	const plan = planLocally(spec);
	const { mechanism, event } = plan;
	const cells = sumRecords({ dataset, label, features }, spec);
	const { draws } = unseal(answerCells(cells, spec.privacy, plan));

	// A plan's mistake must not cost budget.
	const costs = PARTITIONS.map((partition) => ({ partition, event, extraDelta: 0 }));
	requireCovered(draws, costs, { promise: undefined });
	if ("epsilon" in spec.privacy) requireAsStated(event, spec.privacy);
	const totalVariationDistance = "sigma" in plan.noise ? latticeSlack({ length: cells.totals.length }) : 0;
	if ("epsilon" in spec.privacy && totalVariationDistance > 0) {
		const { epsilon, delta = 0 } = spec.privacy;
		requireSlackFits({ epsilon, delta }, (1 + Math.exp(epsilon)) * totalVariationDistance);
	}
	return { mechanism, event, totalVariationDistance };
}

/** The input to a query: its exact sums, or all records. */
export type Asked = { readonly cells: CellSum } | { readonly dataset: CodedRecords };

/**
 * Answers a query. The budget must be charged first, so that a failure is paid for too.
 * @throws AlthingError `query.*`
 */
export function answerQuestion(
	{ description }: QueriedData,
	question: Question,
	asked: Asked,
): Noised<QuestionAnswer> {
	freezePrivacyKeys(question.spec);
	if (question.kind === "query" && "cells" in asked)
		return answerCells(asked.cells, question.spec.privacy, planLocally(question.spec));
	if (question.kind === "query" || "cells" in asked)
		throw new AlthingError("workers.protocol", "a query needs its sums, and a release all records");

	const records = { ...asked, label: description.label, features: columnsOf(description.features) };
	const answers = releaseQueries(records, question.spec);
	const noise = new Noise();
	for (const { event } of answers) noise.note(PARTITIONS, event);
	return seal(answers, noise.draws);
}
