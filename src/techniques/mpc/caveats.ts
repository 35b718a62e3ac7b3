/**
 * Adds the bounds on values and on persons, and related warnings, to a program's result. They depend only on the job and the
 * schema.
 */

import type { DatasetSchema } from "../../data/schema.ts";
import { contributionBoundsOf } from "../../jobs/keys/contributionBounds.ts";
import { type AnswerWarning, withWarnings } from "../../jobs/results/answerWarnings.ts";
import { boundedPersons, narrowBounds } from "../queries/caveats.ts";
import type { Measure } from "./programs/common/localMoments.ts";
import type { MpcJob } from "./specification.ts";

/** Programs whose standard errors, tests or curves assume one row for each subject. */
const ASSUME_INDEPENDENCE: readonly string[] = ["survival", "linear_regression", "logistic_regression"];

const DEPENDENT_ROWS: AnswerWarning = {
	code: "fit.dependent_rows",
	message:
		"Rows of the same person are treated as independent. Persons with more rows weigh more, and sampling errors and p-values can be too small. Select one row of each person for inference.",
};

/** @param schema undefined if each organization has different columns */
export function withCaveats(result: object, spec: MpcJob, schema: DatasetSchema | undefined): object {
	const clamped = withClamping(result, spec, schema);
	return schema?.person === undefined ? clamped : withPersons(clamped, spec);
}

/** States the bounds on a person's contribution, or that the minimum of an exact result counts persons. */
function withPersons(result: object, { program, privacy }: MpcJob): object {
	const person = contributionBoundsOf(privacy);
	const dependent =
		ASSUME_INDEPENDENCE.includes(program.name) && person?.rowsPerPerson !== 1 && DEPENDENT_ROWS;
	if (person === undefined)
		return withWarnings({ ...result, ...("fewerRecordsThan" in result && { minimumCounts: "persons" }) }, [
			dependent,
		]);
	const [summed] = program.name === "sum" ? measuresIn(program) : [];
	const bounded = boundedPersons(summed ? { ...summed, kind: "sum" } : { kind: "count" }, person);
	return withWarnings({ ...result, person }, [bounded, dependent]);
}

/**
 * Adds to a result the bounds that its values were clamped to, as in a query's answer. A program with the key
 * `bounds` gets one pair, and any other program a pair per column. A result over joined columns also states
 * its sample.
 */
function withClamping(result: object, { program, data }: MpcJob, schema: DatasetSchema | undefined): object {
	const measures = measuresIn(program);
	if (measures.length === 0) return result;
	const byColumn = Object.fromEntries(measures.map(({ column, bounds }) => [column, bounds]));
	const stated = {
		...result,
		clampedTo: "bounds" in program ? program.bounds : byColumn,
		...(data.records === undefined
			? {}
			: {
					sample: `${data.records} of the common records (data.records), drawn at random if there are more`,
				}),
	};
	return schema === undefined
		? stated
		: withWarnings(
				stated,
				measures.map((measure) => narrowBounds(measure, schema)),
			);
}

/** The columns with bounds that a program names, at any depth. */
function measuresIn(keys: unknown): Measure[] {
	if (typeof keys !== "object" || keys === null) return [];
	return "column" in keys && "bounds" in keys ? [keys as Measure] : Object.values(keys).flatMap(measuresIn);
}
