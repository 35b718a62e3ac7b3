/**
 * Adds clamping bounds and related warnings to a program's result. They depend only on the job and the
 * schema.
 */
import type { DatasetSchema } from "../../data/schema.ts";
import { withWarnings } from "../../jobs/results/answerWarnings.ts";
import { narrowBounds } from "../queries/caveats.ts";
import type { Measure } from "./programs/common/localMoments.ts";
import type { MpcJob } from "./specification.ts";

/**
 * Adds to a result the bounds that its values were clamped to, as in a query's answer. A program with the key
 * `bounds` gets one pair, and any other program a pair per column. A result over joined columns also states
 * its sample.
 * @param schema undefined if each organization has different columns
 */
export function withCaveats(
	result: object,
	{ program, data }: MpcJob,
	schema: DatasetSchema | undefined,
): object {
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
