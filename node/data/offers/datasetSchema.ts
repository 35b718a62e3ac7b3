/** Finds the schema that a dataset's name stands for, also at a member that has none of its records. */
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { OfferList } from "#protocols/offers/offerList.ts";
import { catalog } from "#src/data/catalog.ts";
import { sharedSchema } from "#src/data/formats/statedFormats.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { isSameValue, schemaDifferences } from "#src/data/schemaDifferences.ts";
import { shortList } from "#src/data/shortList.ts";
import { nearest } from "#src/yaml/nearest.ts";

interface Member {
	readonly peer: PeerId;
	readonly organization: string;
}

export interface KnownSchemas {
	/** This organization's schema of the dataset, if it has registered one. */
	readonly own: DatasetSchema | undefined;
	/** The other members of the federation. */
	readonly others: readonly Member[];
	/** Returns a member's published schemas without their descriptions, or undefined if none has arrived. */
	readonly offersOf: (peer: PeerId) => OfferList | undefined;
}

export interface FoundSchema {
	readonly source: "own" | "published" | "built_in";
	readonly schema: DatasetSchema;
	/** Empty unless the source is `published`. */
	readonly publishers: readonly Member[];
}

interface Publisher extends Member {
	readonly schema: DatasetSchema;
}

/**
 * Returns this organization's schema of a dataset, or else the one that the other members publish, or else the built-in one.
 * @param required the members that a job must have. If any of them publishes the dataset, only their schemas count,
 *   because the job can have no other. So one member with another schema cannot stop a submission.
 * @throws AlthingError `data.not_found`, or `job.schemas_differ` if the published schemas are not all the same
 */
export function resolveSchema(
	name: string,
	known: KnownSchemas,
	required: readonly unknown[] = [],
): FoundSchema {
	if (known.own !== undefined) return { source: "own", schema: known.own, publishers: [] };

	const others = known.others.toSorted((one, other) =>
		one.organization.localeCompare(other.organization, "en"),
	);
	const all = others.flatMap(({ peer, organization }): Publisher[] => {
		const schema = known.offersOf(peer)?.get(name);
		return schema === undefined ? [] : [{ peer, organization, schema: sharedSchema(schema) }];
	});
	const named = all.filter(({ peer }) => required.includes(peer));
	const groups = groupBySchema(named.length > 0 ? named : all);
	if (groups.length === 1) {
		const publishers = groups[0]!.map(({ peer, organization }) => ({ peer, organization }));
		return { source: "published", schema: groups[0]![0]!.schema, publishers };
	}

	const builtIn = catalog.get(name)?.description;
	if (builtIn !== undefined) return { source: "built_in", schema: builtIn, publishers: [] };
	throw groups.length === 0 ? refuseUnpublished(name, known) : refuseDifferent(name, groups);
}

/** Says where the schema of a dataset comes from, if this organization has not registered it. */
export function describeSchemaSource(name: string, { source, publishers }: FoundSchema): string {
	const origin =
		source === "published"
			? `the schema published by ${listNames(publishers)}`
			: "the built-in schema of that name";
	return `This organization has no records of dataset ${name}, so it uses ${origin}.`;
}

/** Returns the groups of members with equal schemas, the largest first. */
function groupBySchema(publishers: readonly Publisher[]): Publisher[][] {
	const groups: Publisher[][] = [];
	for (const publisher of publishers) {
		const group = groups.find(([first]) => isSameValue(first!.schema, publisher.schema));
		if (group === undefined) groups.push([publisher]);
		else group.push(publisher);
	}
	return groups.sort((one, other) => other.length - one.length);
}

function refuseUnpublished(name: string, { others, offersOf }: KnownSchemas): AlthingError {
	const published = [...new Set(others.flatMap(({ peer }) => [...(offersOf(peer)?.keys() ?? [])]))].sort();
	const similar = nearest(name, published);
	const silent = others.filter(({ peer }) => offersOf(peer) === undefined);

	const sentences = [`Dataset ${name} is not registered here, and no other member is known to publish it.`];
	if (similar !== undefined) sentences.push(`Did you mean ${similar}?`);
	else if (published.length > 0) sentences.push(`The members publish ${shortList(published)}.`);
	if (silent.length > 0)
		sentences.push(`No list of schemas has arrived from ${listNames(silent)}, which may be offline.`);
	sentences.push(`To register your own records, run \`althing data add ${name} FILE --schema SCHEMA\`.`);
	if (others.length > 0)
		sentences.push(
			`To use only the other members' records, ask them to run \`althing data publish ${name}\`.`,
		);
	return new AlthingError("data.not_found", sentences.join(" "), { name });
}

function refuseDifferent(name: string, [usual, ...others]: readonly Publisher[][]): AlthingError {
	const differences = others.map((group) => {
		const parts = schemaDifferences(usual![0]!.schema, group[0]!.schema).map(({ part }) => part);
		return `that of ${listNames(group)} differs in ${shortList(parts, 5)}`;
	});
	return new AlthingError(
		"job.schemas_differ",
		`The members publish different schemas of dataset ${name}. Compared with the schema of ${listNames(usual!)}, ${shortList(differences, 5)}. See the differences with \`althing data ls --federation\`, and ask the members to agree on one schema. To continue without some members, name each member that should take part with --wait-for (\`wait_for\` in R and Python, \`waitFor\` in a job file).`,
		{ name },
	);
}

function listNames(members: readonly Member[]): string {
	return shortList(members.map(({ organization }) => organization));
}
