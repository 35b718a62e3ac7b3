/** A role that is not the data's owner gets a field only after someone has classified it. */
import { globSync, readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { ownsData, roles } from "#node/api/roles.ts";
import { methods } from "#node/rpc/methods/index.ts";
import { permits } from "#node/rpc/registry.ts";
import { EVENT_FIELDS, RESULT_FIELDS } from "#node/rpc/visibility/allowList.ts";
import { type Fields, parseFields, selectFields } from "#node/rpc/visibility/fields.ts";
import { visibleResult } from "#node/rpc/visibility/visibility.ts";

const HOW = `Data scientists and auditors do not get these until node/rpc/visibility/allowList.ts classifies them.
Write "name" if the value does not depend on records, or a disclosure statement or a charge covers it; "name{ ... }" for an object;
"*name" for free-form JSON; "~name" for an exact value with a public replacement; "-name" to withhold it`;

/** Returns the schemas that a value can have, without lists, unions and wrappers. */
function alternativesOf(schema: z.core.$ZodType): z.core.$ZodType[] {
	if (schema instanceof z.ZodUnion) return schema.options.flatMap(alternativesOf);
	if (schema instanceof z.ZodTuple) return schema.def.items.flatMap(alternativesOf);
	if (schema instanceof z.ZodArray) return alternativesOf(schema.element);
	const { innerType } = schema._zod.def as { innerType?: z.core.$ZodType };
	return innerType === undefined ? [schema] : alternativesOf(innerType);
}

const isPlain = ({ _zod }: z.core.$ZodType) =>
	["string", "number", "boolean", "enum", "literal", "null"].includes(_zod.def.type);

/** Names the fields that the list lacks or misdescribes, and its entries that no longer exist. */
function mismatches(path: string, schema: z.core.$ZodType, fields: Fields): string[] {
	const declared = alternativesOf(schema).flatMap((one) =>
		one instanceof z.ZodObject ? Object.entries(one.shape) : [],
	);
	const stale = [...fields.keys()].filter((name) => !declared.some(([known]) => known === name));
	const found = declared.flatMap(([name, field]) => {
		const rule = fields.get(name);
		if (rule === undefined) return [`${path}: ${name} is not classified`];
		if (rule === "plain" && !alternativesOf(field).every(isPlain))
			return [`${path}: ${name} has fields of its own`];
		if (rule === "withheld" && !z.safeParse(field, undefined).success)
			return [`${path}: ${name} is required`];
		return typeof rule === "object" ? mismatches(`${path}.${name}`, field, rule) : [];
	});
	return [...found, ...stale.map((name) => `${path}: ${name} does not exist`)];
}

describe("the allow-list", () => {
	const callable = [...methods.values()].filter((method) =>
		roles.some((role) => !ownsData(role) && permits(method, role)),
	);

	it("classifies every field of every result", () => {
		const found = callable.flatMap(({ name, result }) =>
			mismatches(name, result, parseFields(RESULT_FIELDS[name] ?? "")),
		);
		expect(found, HOW).toEqual([]);
		expect(Object.keys(RESULT_FIELDS).sort()).toEqual(callable.map(({ name }) => name).sort());
	});

	it("classifies every type of event", () => {
		const published = globSync("node/**/*.ts", {
			cwd: new URL("../../..", import.meta.url).pathname,
		}).flatMap((file) => {
			const source = readFileSync(new URL(`../../../${file}`, import.meta.url), "utf8");
			return [...source.matchAll(/type: "(\w+\.\w+)",\s+(?:job: [\w.]+,\s+)?data\b/g)].map(
				([, type = ""]) => type,
			);
		});
		expect(published).toContain("job.round");
		expect(
			published.filter((type) => !(type in EVENT_FIELDS)),
			HOW,
		).toEqual([]);
		for (const text of Object.values(EVENT_FIELDS)) parseFields(text);
	});

	it("names a new, changed or removed field", () => {
		const schema = z.object({
			sets: z.array(z.object({ rows: z.number(), size: z.object({}), held: z.number() })),
		});
		expect(mismatches("data.list", schema, parseFields("sets{ size -held gone }"))).toEqual([
			"data.list.sets: rows is not classified",
			"data.list.sets: size has fields of its own",
			"data.list.sets: held is required",
			"data.list.sets: gone does not exist",
		]);
	});

	it("rejects unmatched braces", () => {
		expect(() => parseFields("a{ b")).toThrow(/braces/);
		expect(() => parseFields("a } b")).toThrow(/braces/);
	});
});

describe("a result", () => {
	const result = z.object({ clock: z.string(), fresh: z.number() });
	const whole = { clock: "now", fresh: 7 };

	it("loses unclassified fields for every role but the data's owner", () => {
		const seenBy = roles.map((role) => [role, visibleResult({ name: "budget.clock", result }, whole, role)]);
		expect(Object.fromEntries(seenBy)).toEqual({
			admin: whole,
			privacy_officer: whole,
			data_scientist: { clock: "now" },
			auditor: { clock: "now" },
		});
	});

	it("is empty for an unclassified method", () => {
		expect(visibleResult({ name: "budget.new", result }, whole, "data_scientist")).toEqual({});
	});

	it("loses a plain field that became an object", () => {
		expect(selectFields(parseFields("a b *c"), { a: [1], b: [{ x: 1 }], c: { x: 1 } })).toEqual({
			a: [1],
			c: { x: 1 },
		});
	});

	it("never falls back to an exact value", () => {
		expect(selectFields(parseFields("~rows"), { rows: 1437, publicValues: { rows: 1500 } })).toEqual({
			rows: 1500,
		});
		expect(selectFields(parseFields("~rows"), { rows: 1437 })).toEqual({});
	});
});
