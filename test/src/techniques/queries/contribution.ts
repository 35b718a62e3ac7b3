/** A query's sums, vector and local answer, from records in memory. */
import { answerCells, contributeCells } from "#src/jobs/kernel/releaseCells.ts";
import { samplerDistanceOf } from "#src/privacy/kernel/draws.ts";
import { encodeCells } from "#src/privacy/kernel/encodeCells.ts";
import { unseal } from "#src/privacy/kernel/sealing.ts";
import type { CellSum } from "#src/privacy/kernel/sumCells.ts";
import type { RandomWords } from "#src/privacy/samplers/randomWords.ts";
import { planLocally } from "#src/techniques/queries/local.ts";
import type { QueryPlan } from "#src/techniques/queries/plan.ts";
import type { QueryRecords } from "#src/techniques/queries/records.ts";
import type { QuerySpec } from "#src/techniques/queries/spec.ts";
import { sumRecords } from "#src/techniques/queries/streamedSums.ts";

type Queried = QueryRecords | CellSum;

const cellsOf = (records: Queried, spec: QuerySpec) =>
	"totals" in records ? records : sumRecords(records, spec);

/** Returns the integers before noise. */
export function inUnits(cells: CellSum, { encoding }: QueryPlan): Float64Array {
	return encodeCells(cells, encoding, cells.isByPerson).integers;
}

export function queryLocalVector(records: Queried, spec: QuerySpec, plan: QueryPlan): Float64Array {
	return inUnits(cellsOf(records, spec), plan);
}

export function contributeToQuery(records: Queried, spec: QuerySpec, plan: QueryPlan) {
	const description = { person: spec.privacy.unit === "person" ? "person" : undefined } as never;
	const streamed = { kind: "cells", cells: cellsOf(records, spec) };
	const { value, draws } = unseal(contributeCells({ plan, description }, { streamed }).result.output);
	return { vector: value.vector, draws, samplerDistance: samplerDistanceOf(draws) };
}

export function localQuery(spec: QuerySpec) {
	const plan = planLocally(spec);
	const answer = (records: Queried, words?: RandomWords) =>
		unseal(answerCells(cellsOf(records, spec), spec.privacy, plan, words)).value;
	return { ...plan, answer };
}
