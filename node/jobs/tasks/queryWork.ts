/** Worker tasks for differentially private queries on this organization's own records. */

import { AlthingError } from "../../../crypto/error.ts";
import type { CodedRecords } from "../../../src/data/dataset.ts";
import { columnsOf } from "../../../src/data/features/featureColumns.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { labelNamesOf } from "../../../src/data/schema.ts";
import type { PrivacyEvent } from "../../../src/privacy/accounting/events.ts";
import { PARTITIONS } from "../../../src/privacy/budget/records.ts";
import { Noise } from "../../../src/privacy/kernel/noise.ts";
import type { Noised } from "../../../src/privacy/kernel/opaque.ts";
import { seal } from "../../../src/privacy/kernel/sealing.ts";
import type { QueryAnswer } from "../../../src/techniques/queries/answer.ts";
import { planLocally } from "../../../src/techniques/queries/local.ts";
import {
	type QueryRelease,
	type ReleasedAnswer,
	releaseEvent,
	releaseQueries,
} from "../../../src/techniques/queries/release.ts";
import type { QuerySpec } from "../../../src/techniques/queries/spec.ts";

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
	const { mechanism, event, totalVariationDistance, answer } = planLocally(question.spec);
	answer({ dataset, label, features });
	return { mechanism, event, totalVariationDistance };
}

/** The input to a query: its exact sums, or all records. */
export type Asked = { readonly sums: Float64Array } | { readonly dataset: CodedRecords };

/**
 * Answers a query. The budget must be charged first, so that a failure is paid for too.
 * @throws AlthingError `query.*`
 */
export function answerQuestion(
	{ description }: QueriedData,
	question: Question,
	asked: Asked,
): Noised<QuestionAnswer> {
	const { label } = description;
	const records = "sums" in asked ? asked : { ...asked, label, features: columnsOf(description.features) };
	const noise = new Noise();
	if (question.kind === "query")
		return seal(planLocally(question.spec).answer(records, undefined, noise), noise.draws);

	if ("sums" in records) throw new AlthingError("workers.protocol", "a release needs all records");
	const answers = releaseQueries(records, question.spec);
	for (const { event } of answers) noise.note(PARTITIONS, event);
	return seal(answers, noise.draws);
}
