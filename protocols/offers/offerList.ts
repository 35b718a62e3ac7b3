/** A member's published schemas, their encoding and their limits. Sender and receiver apply the same checks. */

import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { descriptionsIn, withDescriptions } from "../../src/data/features/descriptions.ts";
import { sharedSchema } from "../../src/data/formats/statedFormats.ts";
import { type RegisteredSchema, registeredSchemaShape } from "../../src/data/schema.ts";

/** Schemas by dataset name. */
export type OfferList = ReadonlyMap<string, RegisteredSchema>;

export const MAX_OFFERS = 64;
export const MAX_LIST_BYTES = 256 * 1024;
/** Validation costs far more per value than decoding does, and a value can be as short as one byte. */
export const MAX_VALUES = 20_000;
/** Unicode normalization takes quadratic time on a long run of combining marks. */
export const MAX_TEXT_LENGTH = 512;
/** A few bytes can state any number of positional features, and readers expand them. */
export const MAX_POSITIONAL_FEATURES = 250_000;

const listSchema = z.array(
	z.strictObject({ name: z.string().regex(/^[a-z0-9][a-z0-9._-]{0,62}$/), schema: registeredSchemaShape }),
);

/**
 * Encodes the names and shared schemas, in the order of the names.
 * @throws AlthingError `offers.past_limit`, `offers.malformed` if a receiver would refuse the list
 */
export function encodeOffers(offers: OfferList): Uint8Array {
	const list = [...offers]
		.sort(([a], [b]) => (a < b ? -1 : 1))
		.map(([name, schema]) => ({ name, schema: offeredSchema(schema) }));
	const encoded = encodeCanonical(list as never);
	decodeOffers(encoded);
	return encoded;
}

/**
 * Decodes a list from an untrusted member. Errors never quote it.
 * @throws AlthingError `offers.past_limit`, `offers.malformed`
 */
export function decodeOffers(encoded: Uint8Array): OfferList {
	if (encoded.length > MAX_LIST_BYTES) throw pastLimit(`${MAX_LIST_BYTES / 1024} KiB in all`);
	const value = orMalformed(() => decodeCanonical(encoded));
	if (Array.isArray(value) && value.length > MAX_OFFERS) throw pastLimit(`${MAX_OFFERS} datasets`);
	requireSmall(value);
	const list = orMalformed(() => listSchema.parse(value));
	if (
		list.some(({ schema: { features } }) => "count" in features && features.count > MAX_POSITIONAL_FEATURES)
	)
		throw pastLimit(`${MAX_POSITIONAL_FEATURES} positional features each`);
	if (list.some(({ name }, at) => at > 0 && name <= list[at - 1]!.name)) throw malformed();
	return new Map(list.map(({ name, schema }) => [name, offeredSchema(schema)]));
}

function offeredSchema(schema: RegisteredSchema): RegisteredSchema {
	return withDescriptions(sharedSchema(schema), descriptionsIn(schema));
}

/** Returns the schemas as jobs have them. */
export function withoutDescriptions(offers: OfferList): OfferList {
	return new Map([...offers].map(([name, schema]) => [name, sharedSchema(schema)]));
}

function requireSmall(root: unknown): void {
	const values = [root];
	for (const value of values) {
		if (typeof value === "string" && value.length > MAX_TEXT_LENGTH)
			throw pastLimit(`${MAX_TEXT_LENGTH} characters per name or category`);
		if (value instanceof Uint8Array) throw malformed();
		if (typeof value !== "object" || value === null) continue;
		// Columns can be written as a mapping, whose keys are then their names.
		if (!Array.isArray(value) && Object.keys(value).some((key) => key.length > MAX_TEXT_LENGTH))
			throw malformed();
		const inner = Array.isArray(value) ? value : Object.values(value);
		if (values.length + inner.length > MAX_VALUES) throw pastLimit(`${MAX_VALUES} values in all`);
		values.push(...inner);
	}
}

function orMalformed<T>(read: () => T): T {
	try {
		return read();
	} catch {
		throw malformed();
	}
}

function malformed(): AlthingError {
	return new AlthingError("offers.malformed", "The list of published schemas is not valid.");
}

function pastLimit(limit: string): AlthingError {
	return new AlthingError(
		"offers.past_limit",
		`A member's published schemas are limited to ${limit}. Unpublish another dataset, or share this schema as a file.`,
	);
}
