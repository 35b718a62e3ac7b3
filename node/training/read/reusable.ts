/** Decides whether a training may reuse a registration of its file, based on the sources of the registered schema. */
import { hasCode } from "#crypto/error.ts";
import { isSameValue } from "#src/data/schemaDifferences.ts";
import { leavesRoomForJob } from "../../data/measuring/schemaMeasurements.ts";
import type { ResultOf } from "../../rpc/methods/index.ts";
import { fileLabel } from "../cohort.ts";
import type { FileReading } from "../fileReadings.ts";
import type { Run } from "../run.ts";
import type { Registration } from "./reuse.ts";

export type Opened = ResultOf<"train.open">;

/**
 * Opens a registration that fits the flags, or returns undefined if the file must be read again.
 * @param smallestCell the fewest records or persons that an exact reading must have required of a named value
 * @throws AlthingError `data.changed`
 */
export async function openIfReusable(
	run: Run,
	registration: Registration,
	smallestCell: number,
): Promise<Opened | undefined> {
	const { client, options } = run;
	const { epsilon, delta, federation, description } = options;
	const isStated = description !== undefined;
	if (!isStated && !(await hasUsableOrigin(run, registration, smallestCell))) return undefined;

	const opened = await client
		.call("train.open", { dataset: registration.detail.name, delta })
		.catch((error: unknown) => {
			// A proposal is about the file as it is now.
			if (federation && hasCode(error, "data.changed")) return undefined;
			throw error;
		});
	const isAffordable =
		epsilon === undefined || isStated || leavesRoomForJob(opened?.measurements ?? [], { epsilon, delta });
	return isAffordable ? opened : undefined;
}

/** Returns how a training made a registration's schema from its file, if one did. */
export async function findOwnReading(
	{ node }: Run,
	{ detail, schema }: Registration,
): Promise<FileReading | undefined> {
	const reading = await node.findReading(detail.name);
	return isSameValue(reading?.schema, schema) ? reading : undefined;
}

async function hasUsableOrigin(run: Run, registration: Registration, smallestCell: number): Promise<boolean> {
	const { options } = run;
	const kinds = new Set(registration.detail.sources?.map(({ source }) => source.kind));
	// What was read without noise must never reach a private model. A noisy schema would make an exact model worse.
	if (kinds.has(options.exact ? "measured" : "exact")) return false;
	if (!options.federation) return true;

	// Only a schema that a training made from the file is published. One that a person wrote may not be meant for others.
	const reading = await findOwnReading(run, registration);
	if (reading === undefined) return false;
	return reading.label === fileLabel(options) && (reading.smallestCell ?? smallestCell) >= smallestCell;
}
