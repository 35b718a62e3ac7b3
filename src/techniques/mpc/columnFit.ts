/** Checks a program's columns against the job's schema, so that a mistake is refused before the parties start. */
import { AlthingError } from "#crypto/error.ts";
import type { Unfit } from "../../jobs/ownRecords.ts";
import { emptyRecords } from "../queries/answerable.ts";
import { cellOf, numberOf, type QueryRecords, rowFilter } from "../queries/records.ts";
import type { Condition, Dimension } from "../queries/spec.ts";
import type { ResolvedMpcJob } from "./specification.ts";

/** Returns why the program cannot read records of the job's schema, with a `query.` code. */
export function unfitColumns({ program, data }: ResolvedMpcJob): Unfit | undefined {
	try {
		requireColumns(program, emptyRecords(program, data.description));
		return undefined;
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		return { code: error.code, reason: error.message.replace(/\.$/, "") };
	}
}

/** Programs name columns at any depth: in conditions, in dimensions, and otherwise as numbers. */
function requireColumns(keys: unknown, records: QueryRecords): void {
	if (typeof keys !== "object" || keys === null) return;

	if ("equals" in keys) rowFilter(records, [keys as Condition]);
	else if ("categories" in keys) cellOf(records, keys as Dimension);
	else if ("column" in keys) numberOf(records, String(keys.column));
	else if ("time" in keys) numberOf(records, String(keys.time));

	for (const inner of Object.values(keys)) requireColumns(inner, records);
}
