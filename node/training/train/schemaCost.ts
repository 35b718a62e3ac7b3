/** Says what the sources of a registered dataset's schema mean for a private training on it. */
import type { SchemaSources } from "../../../src/data/fieldSources.ts";
import { describeExactFields } from "../../../src/data/sourceText.ts";
import type { BudgetLedger } from "../../../src/privacy/budget/ledger.ts";
import {
	leavesRoomForJob,
	listMeasurements,
	listOwnReleases,
} from "../../data/measuring/schemaMeasurements.ts";
import type { TrainingLimit } from "../../models/cost/fileTrainings.ts";
import type { Shares } from "../shares.ts";

export interface SchemaCost {
	/** Present if the schema has measurements that the training's epsilon can include. */
	readonly shares?: Shares;
	readonly warnings: readonly string[];
}

/** @param sources undefined if a release up to 0.4.0 registered the dataset */
export function findSchemaCost(
	ledger: Pick<BudgetLedger, "jobs">,
	sources: SchemaSources | undefined,
	limit: TrainingLimit,
): SchemaCost {
	const exact = describeExactFields(sources ?? []);
	const warnings = exact === undefined ? [] : [`Epsilon does not cover ${exact}.`];

	const measurements = listMeasurements(ledger, listOwnReleases(sources), limit.delta);
	if (measurements.length === 0) return { warnings };
	if (leavesRoomForJob(measurements, limit)) return { shares: { measurements }, warnings };

	const tooCostly = `The dataset's schema was measured for a larger epsilon or delta, so the model's card will state more than epsilon ${limit.epsilon}. To stay within it, train on the file instead of the dataset, which measures it again.`;
	return { warnings: [...warnings, tooCostly] };
}
