/**
 * Binds a job to the records of its first contribution. If a dataset were replaced between two sums over the same
 * participants, their difference would reveal the changed records, and the result would mix two datasets.
 */
import { z } from "zod";
import { toHex } from "../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../crypto/error.ts";
import { hashFields } from "../../../crypto/primitives/hash.ts";
import { locationOf, type RegisteredDataset } from "../../data/registered.ts";
import { defineCollection } from "../../store/collection.ts";
import type { Store } from "../../store/index.ts";

const pinSchema = z.strictObject({ digest: z.string() });
const DATASET_PINS = defineCollection("job-datasets", pinSchema, "discard");

/**
 * Pins the dataset durably on a job's first call, and compares it on later ones. The same file may be added again.
 * @throws AlthingError `data.changed`
 */
export async function requirePinnedData(
	store: Pick<Store, "collection">,
	jobId: string,
	dataset: RegisteredDataset,
): Promise<void> {
	const pins = store.collection(DATASET_PINS);
	const digest = digestOf(dataset);
	const pinned = await pins.get(jobId);
	if (pinned === undefined) await pins.put(jobId, { digest });
	else if (pinned.digest !== digest)
		throw new AlthingError(
			"data.changed",
			`Dataset ${dataset.name} has changed since this job began, and all its rounds must read the same records. Add the original dataset again, or abort the job and submit a new one.`,
		);
}

/** Covers the cells, and the mapping and formats that turn them into values. */
function digestOf(dataset: RegisteredDataset): string {
	const { content, fingerprint, addedAt } = dataset;
	const { mapping, formats } = locationOf(dataset) ?? {};
	const read = JSON.stringify([content ?? addedAt, fingerprint, mapping, formats], withSortedKeys);
	return toHex(hashFields("althing/job-dataset/1", read));
}

/** The store may return an object's keys in another order. */
function withSortedKeys(_key: string, value: unknown): unknown {
	if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
	return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}
