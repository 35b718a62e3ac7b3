/**
 * Binds a job to the records of its first contribution. If a dataset were replaced between two sums over the same
 * participants, their difference would reveal the changed records, and the result would mix two datasets.
 */

import { z } from "zod";
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { sortKeys } from "#src/json.ts";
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
	if (await matchesPin(store, jobId, digestOf(dataset))) return;
	throw new AlthingError(
		"data.changed",
		`Dataset ${dataset.name} has changed since this job began, and all its rounds must read the same records. Add the original dataset again, or abort the job and submit a new one.`,
	);
}

/**
 * Pins the keys of a job whose records are aligned. The alignment is stored as row numbers, so other keys, or the same
 * keys in another order, would pair one person's columns with another person's.
 * @param keys one for each row
 * @throws AlthingError `data.changed`
 */
export async function requirePinnedKeys(
	store: Pick<Store, "collection">,
	jobId: string,
	set: string,
	keys: readonly string[],
): Promise<void> {
	if (await matchesPin(store, jobId, toHex(hashFields("althing/job-keys/1", JSON.stringify(keys))))) return;
	throw new AlthingError(
		"data.changed",
		`The keys of dataset ${set}, or their order, have changed since this job matched its records with those of the other organizations. If the job is waiting, add the original dataset again and resume it. Otherwise, submit a new job.`,
	);
}

/** The first digest of a job becomes its pin. */
async function matchesPin(store: Pick<Store, "collection">, jobId: string, digest: string): Promise<boolean> {
	const pins = store.collection(DATASET_PINS);
	const pinned = await pins.get(jobId);
	if (pinned === undefined) await pins.put(jobId, { digest });
	return pinned === undefined || pinned.digest === digest;
}

/** Covers the cells, and the mapping and formats that turn them into values. */
function digestOf(dataset: RegisteredDataset): string {
	const { content, fingerprint, addedAt } = dataset;
	const { mapping, formats } = locationOf(dataset) ?? {};
	const read = JSON.stringify([content ?? addedAt, fingerprint, mapping, formats], sortKeys);
	return toHex(hashFields("althing/job-dataset/1", read));
}
