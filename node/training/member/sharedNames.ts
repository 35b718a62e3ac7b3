/**
 * The names that this organization gives to a training without noise: those of its frequent categories that the proposal
 * does not list. They are read when a file is given, and sent with the acceptance of each such training on its dataset.
 */
import { type AcceptanceFacts, fitNamedCategories } from "#protocols/agreement/index.ts";
import { listOpenCategories } from "#src/data/features/codeNames.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import type { Mapping } from "#src/data/mapping/keys.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { DEFAULT_SMALLEST_CELL } from "#src/jobs/traits.ts";
import { findNamingThreshold } from "#src/techniques/boostedSplines/disclosure.ts";
import type { RegisteredDataset } from "../../data/registered.ts";
import type { Follower } from "../../jobs/admission/followUps.ts";
import type { HeldCategory } from "../match/unlistedCategories.ts";
import { quoted } from "../match/warningText.ts";
import type { JointParts } from "../runs/parts.ts";
import type { JointRun } from "../runs/runs.ts";
import { buildNamedFile, type GivenFile } from "./ownFile.ts";

/** @throws AlthingError `data.*` */
export async function readSharedNames(
	parts: JointParts,
	given: GivenFile,
	schema: DatasetSchema,
	mapping: Mapping = {},
): Promise<HeldCategory[]> {
	if (listOpenCategories(schema).length === 0) return [];
	const minHolders = parts.rules()?.privacyFloor.smallestCell ?? DEFAULT_SMALLEST_CELL;
	const file = buildNamedFile(given, schema, mapping);
	return parts.run("unlistedCategories", { file, schema, mapping, minHolders });
}

/**
 * Returns the names that a dataset's present deliveries hold. Those of a replaced file are no longer its to share. The counts
 * of deliveries are never added up, because these can hold the same records or persons.
 */
export function keepCurrentNames(
	names: NonNullable<JointRun["sharedNames"]>,
	{ deliveries }: Pick<RegisteredDataset, "deliveries">,
): NonNullable<JointRun["sharedNames"]> {
	const serials = new Set(deliveries?.map(({ serial }) => serial) ?? [0]);
	return names.filter(({ serial = 0 }) => serials.has(serial));
}

/** Tells the operator which names an approval shares. */
export function describeSharedNames(held: readonly HeldCategory[]): string[] {
	return [...Map.groupBy(held, ({ column }) => column)].map(([column, own]) => {
		const names = quoted(own.map(({ text }) => text).sort());
		return `In ${quoted([column])}, your file has frequent categories that the job does not list: ${names}. Taking part shares these names with all members.`;
	});
}

/** Returns the names that a job's disclosure statement covers. If they do not all fit, the rarest are left out. */
export function selectSharedNames(
	spec: Follower["spec"],
	held: readonly HeldCategory[],
): AcceptanceFacts["namedCategories"] {
	const minHolders = findNamingThreshold(spec);
	if (minHolders === undefined) return undefined;

	const schema = spec.data.description!;
	const columns = columnsOf(schema.features).map(({ name }) => name);
	const places = new Map(listOpenCategories(schema).map(({ name }) => [name, columns.indexOf(name)]));
	const shared = held
		.filter(({ column, holders }) => holders >= minHolders && places.has(column))
		.sort((a, b) => b.holders - a.holders);
	return fitNamedCategories(shared.map(({ column, text }) => ({ column: places.get(column)!, text })));
}
