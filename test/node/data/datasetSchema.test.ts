/** The schema that a dataset's name stands for, at a member with or without its records. */
import { expect, it } from "vitest";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { describeSchemaSource, type KnownSchemas, resolveSchema } from "#node/data/offers/datasetSchema.ts";
import { catalog } from "#src/data/catalog.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";

function schemaWith(maxAge: number): DatasetSchema {
	const columns = { age: { kind: "number", bounds: [0, maxAge] } };
	return datasetSchemaShape.parse({ name: "ward", features: { scale: "symmetric", columns } });
}

const [USUAL, OTHER] = [schemaWith(110), schemaWith(90)];

/** @param lists each member's published schemas, or undefined if its list has not arrived */
function knowing(lists: Record<string, Record<string, DatasetSchema> | undefined>): KnownSchemas {
	return {
		own: undefined,
		others: Object.keys(lists).map((organization) => ({ peer: organization as PeerId, organization })),
		offersOf: (peer) => lists[peer] && new Map(Object.entries(lists[peer])),
	};
}

const refusal = (code: string, text: string) =>
	expect.objectContaining({ code, message: expect.stringContaining(text) });

it("takes the published schema, and names only its publishers", () => {
	const found = resolveSchema("ward", knowing({ North: { ward: USUAL }, South: {}, East: { ward: USUAL } }));
	expect(found.schema).toEqual(USUAL);
	expect(describeSchemaSource("ward", found)).toContain("published by East, North.");
});

it("prefers this organization's own schema to any published one", () => {
	const known = { ...knowing({ North: { ward: USUAL }, South: { ward: schemaWith(80) } }), own: OTHER };
	expect(resolveSchema("ward", known)).toEqual({ source: "own", schema: OTHER, publishers: [] });
});

it("refuses to choose among different schemas, unless the job's required members agree", () => {
	const known = knowing({ East: { ward: OTHER }, North: { ward: USUAL }, South: { ward: USUAL }, West: {} });
	const differs = refusal(
		"job.schemas_differ",
		"schema of North, South, that of East differs in column age.",
	);
	for (const required of [[], ["West"], ["North", "East", "South"]])
		expect(() => resolveSchema("ward", known, required)).toThrow(differs);

	expect(resolveSchema("ward", known, ["North", "West"]).schema).toEqual(USUAL);
	expect(resolveSchema("ward", known, ["East"]).schema).toEqual(OTHER);
});

it.each([
	["wrad", "Did you mean ward?"],
	["admissions", "The members publish ward."],
	["admissions", "No list of schemas has arrived from South"],
	["admissions", "`althing data publish admissions`"],
])("explains that %s is not published: %s", (name, text) => {
	const known = knowing({ North: { ward: USUAL }, South: undefined });
	expect(() => resolveSchema(name, known)).toThrow(refusal("data.not_found", text));
});

it("keeps a built-in schema unless the members agree on another", () => {
	const name = "digits-8x8";
	const builtIn = { source: "built_in", schema: catalog.get(name)!.description };
	expect(resolveSchema(name, knowing({ North: {} }))).toMatchObject(builtIn);
	expect(resolveSchema(name, knowing({ North: { [name]: USUAL }, South: { [name]: OTHER } }))).toMatchObject(
		builtIn,
	);
	expect(resolveSchema(name, knowing({ North: { [name]: USUAL } })).schema).toEqual(USUAL);
});
