/** Works out how much of a private training's epsilon the schema of a registered dataset has already used. */
import type { SchemaSources } from "#src/data/fieldSources.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { describeExactFields } from "#src/data/sourceText.ts";
import type { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import { misuse } from "../../api/misuse.ts";
import { looksCopiedFromMeasurement } from "../../data/measuredForm.ts";
import {
	leavesRoomForJob,
	listMeasurements,
	listOwnReleases,
} from "../../data/measuring/schemaMeasurements.ts";
import type { TrainingLimit } from "../../models/cost/fileTrainings.ts";
import { type ReleaseStore, readReleases } from "../../models/cost/releases.ts";
import type { Shares } from "../shares.ts";

export interface SchemaCost {
	/** Present if the schema has measurements that the training's epsilon can include. */
	readonly shares?: Shares;
	/** Whether the training's epsilon includes every measurement that the schema comes from. */
	readonly isWithinLimit: boolean;
	readonly warnings: readonly string[];
}

/**
 * @param sources undefined if a release up to 0.4.0 registered the dataset
 * @param jointMeasurement the ID of the members' measurement that such a dataset comes from, if it does
 */
export function findSchemaCost(
	ledger: Pick<BudgetLedger, "jobs">,
	sources: SchemaSources | undefined,
	limit: TrainingLimit,
	jointMeasurement?: string,
): SchemaCost {
	const exact = describeExactFields(sources ?? []);
	const warnings = exact === undefined ? [] : [`Epsilon does not cover ${exact}.`];

	const releases = sources === undefined && jointMeasurement ? [jointMeasurement] : listOwnReleases(sources);
	const measurements = listMeasurements(ledger, releases, limit.delta);
	if (measurements.length === 0) return { isWithinLimit: sources !== undefined, warnings };
	if (leavesRoomForJob(measurements, limit))
		return { shares: { measurements }, isWithinLimit: true, warnings };

	const tooCostly = `The dataset's schema was measured for a larger epsilon or delta, so the model card will state a privacy cost of more than epsilon ${limit.epsilon}. To stay within that epsilon, train on the file instead of the dataset, so that the schema is measured again.`;
	return { isWithinLimit: false, warnings: [...warnings, tooCostly] };
}

/**
 * Refuses a training that protects persons at more sites than the members' measurement of its schema did.
 * @throws AlthingError `usage.invalid`
 */
export async function requireMeasuredSites(
	store: ReleaseStore,
	sources: SchemaSources | undefined,
	sitesPerPerson = 1,
): Promise<void> {
	if (sitesPerPerson === 1) return;
	const releases = listOwnReleases(sources);
	const { columnsQueries } = await readReleases(store);
	if (columnsQueries.some((one) => releases.includes(one.id) && one.sitesPerPerson < sitesPerPerson))
		throw misuse(
			`The dataset's schema was estimated for persons with rows at fewer than ${sitesPerPerson} sites, so epsilon would not cover it. Pass --sites-per-person ${sitesPerPerson} with your file instead of --data, so that the members estimate it again.`,
		);
}

/** This node cannot know what other members have spent on their schema. It can only recognize the form of a measured one. */
export function findPublishedSchemaCost(schema: DatasetSchema): SchemaCost {
	if (!looksCopiedFromMeasurement(schema)) return { isWithinLimit: true, warnings: [] };
	const warning =
		"The published schema seems to have been measured from the members' records. Epsilon does not cover that measurement. Only the members' own model cards can state its privacy cost.";
	return { isWithinLimit: false, warnings: [warning] };
}
