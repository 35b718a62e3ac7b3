/** A training reuses earlier work only if the file and every option that the work depends on are equal. */
import { encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { hasCode } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { overriding, sharedSchema } from "#src/data/formats/statedFormats.ts";
import { isSameValue } from "#src/data/schemaDifferences.ts";
import type { JsonObject } from "../../api/common.ts";
import { declareReading } from "../../data/declarations.ts";
import { leavesRoomForJob } from "../../data/measuring/schemaMeasurements.ts";
import type { ResultOf } from "../../rpc/methods/index.ts";
import { findPredicted } from "../cohort.ts";
import { splitDeclaration } from "../declarations.ts";
import { isForAdditive, labelKindFor } from "../models.ts";
import type { FileRequest, Run } from "../run.ts";
import type { Registration } from "./registrations.ts";

export type Opened = ResultOf<"train.open">;

/** The schema that a training states, with its mapping. */
export interface Described {
	readonly description: string | JsonObject;
	readonly mapping?: JsonObject;
}

/** Returns a digest of the options from which this node estimates a file's schema. */
export function digestOwnOptions({ request, options }: Run, smallestCell: number): string {
	return digestOptions(request, {
		person: options.person ?? request.file.person,
		labelKind: labelKindFor(options),
		learnsCodes: isForAdditive(options),
		smallestCell: options.exact && smallestCell,
	});
}

/** Returns a digest of the options from which the members estimate a schema together. */
export function digestJointOptions(request: FileRequest): string {
	const { event, sitesPerPerson, outline } = request;
	return digestOptions(request, { event, sitesPerPerson, outline });
}

/** Every option of the file counts unless it is left out here, so that a new one cannot be forgotten. */
function digestOptions(request: FileRequest, further: object): string {
	const { path: _path, name: _name, statement: _statement, ...written } = request.file;
	const ofFile = {
		...written,
		bounds: written.bounds?.map(splitDeclaration),
		categories: written.categories?.map(splitDeclaration),
	};
	const { time, where, derive, features, exact, federation } = request;
	const all = { ...ofFile, label: findPredicted(request), time, where, derive, features, exact, federation };
	// Clients differ in whether they send an option that was not given.
	const text = JSON.stringify({ ...all, ...further }, (key, value) =>
		(value === false && key !== "person") || value?.length === 0 ? undefined : value,
	);
	return toHex(hashFields("althing/column-flags/1", encodeCanonical(JSON.parse(text))));
}

/** Whether a training has estimated a registration's schema under the options with this digest. */
export async function isEstimatedAlike(
	{ node }: Run,
	{ detail, schema }: Registration,
	digest: string,
): Promise<boolean> {
	const reading = await node.findReading(detail.name);
	return reading?.options === digest && isSameValue(reading.schema, schema);
}

/** Whether a registration has the schema, the mapping and the formats that a training states. */
export function isDescribedAlike(
	{ options }: Run,
	{ detail, schema }: Registration,
	given: Described,
): boolean {
	const wanted = declareReading({ ...overriding({}, options), ...given });
	return (
		// A large file is streamed without the option too.
		(!options.stream || detail.streamed === true) &&
		isSameValue(
			[schema, detail.mapping, detail.stated ?? {}],
			[sharedSchema(wanted.schema), wanted.mapping, wanted.stated],
		)
	);
}

/**
 * Opens a registration with equal options. Returns undefined if the training cannot afford its estimate.
 * @throws AlthingError `data.changed`
 */
export async function openIfAffordable(run: Run, dataset: string): Promise<Opened | undefined> {
	const { epsilon, delta, federation, description } = run.options;
	const opened = await run.client.call("train.open", { dataset, delta }).catch((error: unknown) => {
		// A proposal is about the file as it is now.
		if (federation && hasCode(error, "data.changed")) return undefined;
		throw error;
	});
	if (epsilon === undefined || description !== undefined) return opened;
	return leavesRoomForJob(opened?.measurements ?? [], { epsilon, delta }) ? opened : undefined;
}
