/** RPC views of published schemas. */

import { AlthingError } from "#crypto/error.ts";
import type { OfferList } from "#protocols/offers/offerList.ts";
import { sharedSchema } from "#src/data/formats/statedFormats.ts";
import type { RegisteredSchema } from "#src/data/schema.ts";
import { privacyUnitOf } from "#src/data/schema.ts";
import { schemaDifferences, schemaParts } from "#src/data/schemaDifferences.ts";
import type { FederationDatasets } from "../../api/data/offers.ts";
import { looksMeasured } from "../measuring/measuredSchema.ts";

type Compared = FederationDatasets["datasets"][number];
type Member = Compared["reference"];

/** Shown before such a schema is published, because that cannot be undone. */
export const MEASURED_WARNING =
	"This schema looks like one that althing train measured. If so, its bounds and categories come from the records. They were measured with differential privacy, unless the training used --exact. The schema may also name every column of the file. Members can keep a copy after it is withdrawn.";

interface Holder {
	readonly member: Member;
	readonly schema: RegisteredSchema;
}

/**
 * Groups schemas by dataset name, and compares each with its group's reference.
 * @param holdings all of this organization's schemas first, then the other members' offers where they are known
 * @param published this organization's offers
 * @param only the one dataset to return, with its schemas
 * @throws AlthingError `data.not_found` if nobody has that dataset
 */
export function comparedDatasets(
	holdings: readonly { readonly member: Member; readonly schemas: OfferList | undefined }[],
	published: OfferList,
	only?: string,
): Compared[] {
	const all = holdings.flatMap(({ member, schemas = new Map() }) =>
		[...schemas].map(([name, schema]): Holder & { name: string } => ({ name, member, schema })),
	);
	const groups = Map.groupBy(
		only === undefined ? all : all.filter(({ name }) => name === only),
		({ name }) => name,
	);
	if (only !== undefined && groups.size === 0)
		throw new AlthingError(
			"data.not_found",
			`No member is known to have a dataset named ${only}. List the members' datasets with \`althing data ls --federation\`.`,
			{ name: only },
		);
	return [...groups]
		.sort(([a], [b]) => (a < b ? -1 : 1))
		.map(([name, holders]) => {
			const reference = referenceOf(holders);
			return {
				name,
				reference: reference.member,
				...(only === undefined ? {} : { parts: schemaParts(reference.schema) }),
				holders: holders.map(({ member, schema }) => ({
					...member,
					published: !member.self || published.has(name),
					...(member.self && looksMeasured(sharedSchema(schema)) && { warning: MEASURED_WARNING }),
					unit: privacyUnitOf(schema),
					differences: schemaDifferences(sharedSchema(reference.schema), sharedSchema(schema)),
					...(only === undefined ? {} : { schema }),
				})),
			};
		});
}

/** This organization if it has the dataset, or else the first holder of the most common schema. */
function referenceOf(holders: readonly Holder[]): Holder {
	const own = holders.find(({ member }) => member.self);
	if (own !== undefined) return own;
	const alike = [...Map.groupBy(holders, ({ schema }) => JSON.stringify(sharedSchema(schema))).values()];
	return alike.reduce((largest, group) => (group.length > largest.length ? group : largest))[0]!;
}
