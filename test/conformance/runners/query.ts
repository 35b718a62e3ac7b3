/** Runs a query on a table: at one node that holds all records, or as a job of all organizations. */

import type { CodedRecords } from "#src/data/dataset.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { publicSizeOf } from "#src/jobs/keys/recordCap.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import type { QueryAnswer } from "#src/techniques/queries/answer.ts";
import { withCaveats } from "#src/techniques/queries/caveats.ts";
import { withRoomFor } from "#src/techniques/queries/local.ts";
import type { QueryPlan } from "#src/techniques/queries/plan.ts";
import type { ResolvedQueryJob } from "#src/techniques/queries/queryJob.ts";
import { answerState } from "#src/techniques/queries/queryRound.ts";
import type { QueryRecords } from "#src/techniques/queries/records.ts";
import { parseQuerySpec } from "#src/techniques/queries/spec.ts";
import { seededWords } from "../../src/data/seededWords.ts";
import { contributeToQuery, localQuery } from "../../src/techniques/queries/contribution.ts";
import { offered, pooled, type Table } from "../tables.ts";
import { agreedJob } from "./agreedJob.ts";

const WITH_DELTA = { epsilon: 1, delta: 1e-6 };

/** Adds epsilon and delta to the query's own unit of privacy, if it states one. */
function under(privacy: object, query: object): object {
	return { ...query, privacy: { ...privacy, ...(query as { privacy?: object }).privacy } };
}

export function queried(dataset: CodedRecords, { description }: Table): QueryRecords {
	return { dataset, label: description.label, features: columnsOf(description.features) };
}

/** The noise is seeded, because Laplace noise exceeds any fixed multiple of its interval too often for a test. */
function locally(table: Table, query: object, privacy: object): QueryAnswer {
	const records = pooled(table.parts);
	const publicSize = publicSizeOf(offered(records, table.description));
	const spec = withRoomFor(parseQuerySpec(under(privacy, query)), publicSize);
	return withCaveats(
		localQuery(spec).answer(queried(records, table), seededWords(28)),
		spec,
		table.description,
	);
}

function asJob(table: Table, query: object): QueryAnswer {
	const { spec, plan, jobPlan } = agreedJob<ResolvedQueryJob, QueryPlan>(
		{ technique: "query", query: under(WITH_DELTA, query) },
		table.parts.map((part) => offered(part, table.description)),
	);
	const vectors = table.parts.map((part) => contributeToQuery(queried(part, table), spec.query, plan).vector);
	const sum = vectors.reduce((total, vector) => total.map((value, i) => value + vector[i]!));
	return (jobPlan as SumPlan).answer!(answerState(spec.query, plan, sum, vectors.length)) as QueryAnswer;
}

/** Each protocol answers at epsilon 1. @throws AlthingError where the query is refused */
export const QUERY_PROTOCOLS = {
	"local query": (table: Table, query: object) => locally(table, query, { epsilon: 1 }),
	"local query with delta": (table: Table, query: object) => locally(table, query, WITH_DELTA),
	"query job": asJob,
} as const;
