/** The measuring step of `althing train` as a function over a file, without a node. */
import { withUndescribedFile } from "#node/data/measuring/fileTallies.ts";
import { measureColumns } from "#node/data/measuring/findings.ts";
import { schemaOf } from "#node/data/measuring/measuredSchema.ts";
import {
	type MeasuringPlan,
	type MeasuringRequest,
	planMeasuring,
} from "#node/data/measuring/measuringPlan.ts";
import type { DatasetSchema } from "#src/data/schema.ts";

/** @returns the plan, which has the charge, and a function that draws fresh noise and gives the schema */
export function measureFile(
	path: string,
	request: Pick<MeasuringRequest, "label" | "epsilon" | "delta"> &
		Partial<Pick<MeasuringRequest, "declared" | "publicRows" | "labelKind">>,
): Promise<{ readonly plan: MeasuringPlan; readonly measure: () => Promise<DatasetSchema | undefined> }> {
	return withUndescribedFile({ path }, {}, async ({ header, publicRows, tally }) => {
		const plan = planMeasuring({ header, publicRows, declared: new Map(), ...request });
		const tallies = await tally(plan);
		return {
			plan,
			measure: async () => schemaOf("table", plan, await measureColumns(plan, tallies, async () => {})),
		};
	});
}
