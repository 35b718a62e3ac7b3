/** Compares the committed reference of the admin RPC with the registry, and with the sources of the clients. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { methods } from "../../node/rpc/methods/index.ts";
import { PYTHON_METHODS } from "../../scripts/pythonMethods.ts";
import { sentence } from "../../scripts/reference/format.ts";
import { jsonSchemaOf } from "../../scripts/reference/keys.ts";
import { FieldLister, type Section } from "../../scripts/reference/rpc/fields.ts";
import type { Field, ObjectType, ValueType } from "../../scripts/reference/rpc/types.ts";
import { R_METHODS } from "../../scripts/rMethods.ts";

const ROOT = join(import.meta.dirname, "../..");
const read = (file: string) => readFileSync(join(ROOT, file), "utf8");

const entries = globSync("docs/reference/rpc/*.md", { cwd: ROOT })
	.flatMap((file) => read(file).split(/^#+ /m))
	.flatMap((text) => {
		const name = /^`(\w+\.\w+)`\n/.exec(text)?.[1];
		return name === undefined ? [] : [{ name, text }];
	});

/** Splits a list of parameters at the commas outside brackets. */
const splitList = (list = "") =>
	list
		.replace(/\[.*?\]+/g, "")
		.split(", ")
		.filter((item) => item !== "" && item !== "self" && item !== "*");

describe("the reference of the admin RPC", () => {
	const python = read(PYTHON_METHODS);
	const r = read(R_METHODS);

	it("has exactly one entry for every method", () => {
		expect(entries.map(({ name }) => name).sort()).toEqual([...methods.keys()].sort());
	});

	describe.each(entries)("$name", ({ name, text }) => {
		const readLine = (label: string) => new RegExp(`^- ${label}: (.*)$`, "m").exec(text)?.[1] ?? "";

		it("has the registry's summary, roles and errors", () => {
			const { summary, roles, errors = [] } = methods.get(name)!;
			expect(text).toContain(sentence(summary));
			expect(readLine("Roles").match(/\w+/g)).toEqual(["admin", ...roles]);
			expect(readLine("Errors").match(/[\w.]+/g) ?? []).toEqual(errors);
		});

		it("shows a call that the Python client has", () => {
			const [, area, verb, passed, result] = /^`node\.(\w+)\.(\w+)\((.*)\) -> (.+)`$/.exec(
				readLine("Python"),
			)!;
			const className = new RegExp(`self\\.${area} = (\\w+)\\(call\\)`).exec(python)![1];
			const body = python.split(`class ${className}(Group):`)[1]!.split("\nclass ")[0]!;
			const [, declared, returned, called] = new RegExp(
				`def ${verb}\\((.*)\\) -> (.+):\\n[^]*?self\\._call\\("(.+?)"`,
			).exec(body)!;
			const required = splitList(declared).filter((parameter) => !parameter.endsWith("= None"));

			expect({ called, returned }).toEqual({ called: name, returned: result });
			expect(splitList(passed)).toEqual(required.map((parameter) => parameter.replace(/:.*/, "=...")));
		});

		// The JavaScript client takes its methods and their types from the registry.
		it("shows a call that the JavaScript client takes", () => {
			const [, called, passed] = /^`client\.call\("(.+)", \{ ?(.*?) ?\}\)`$/.exec(readLine("JavaScript"))!;
			expect(called).toBe(name);
			expect(splitList(passed)).toEqual(jsonSchemaOf(methods.get(name)!.params).required ?? []);
		});

		it("shows a call that the R client has", () => {
			const [, area, verb, passed] = /^`node\$(\w+)\$(\w+)\((.*)\)`$/.exec(readLine("R"))!;
			const body = r.split(`    ${area} = list(\n`)[1]!.split("\n    )")[0]!;
			const [, declared, called] = new RegExp(` ${verb} = function\\((.*?)\\) call\\("(.+?)"`).exec(body)!;

			expect(called).toBe(name);
			expect(splitList(passed)).toEqual(splitList(declared).filter((one) => !one.endsWith("= NULL")));
		});
	});
});

describe("a list of fields", () => {
	const STRING: ValueType = { kind: "plain", text: "string" };
	const field = (name: string, more: Partial<Field> = {}): Field => ({
		name,
		type: STRING,
		isOptional: false,
		description: "",
		...more,
	});
	const object = (...fields: Field[]): ObjectType => ({ kind: "object", fields });

	/** Returns the lines of each type. The first is a named type. */
	function list(...types: ObjectType[]): (readonly string[])[] {
		const sections = types.map((type, index): Section => ({ type, reference: `S${index}` }));
		const lister = new FieldLister(sections.slice(0, 1), sections.slice(1));
		return sections.map((section) => lister.describe(section).lines);
	}

	it("joins fields only if the same is said about them", () => {
		const fields = [
			field("a"),
			field("b", { isOptional: true }),
			field("c", { description: "A name." }),
			field("d"),
		];
		expect(list(object(...fields))).toEqual([
			["- **a**, **b?**: string", "- **c**: string. A name.", "- **d**: string"],
		]);
	});

	it("links to a named type, and to the type that an object extends", () => {
		const base = object(...["a", "b", "c", "d"].map((name) => field(name)));
		const items = field("items", { type: { kind: "array", members: [base] } });
		expect(list(base, object(...base.fields, items))[1]).toEqual([
			"- All fields of S0",
			"- **items**: array of S0",
		]);
	});

	it("describes a shared object and a shared field once, where they are nested least deeply", () => {
		const long = field("long", {
			description: "A description that is long enough for a link to be the shorter text.",
		});
		const inner = object(field("x", { description: "A value." }));
		const deep = object(field("outer", { type: object(long, field("first", { type: inner })) }));

		expect(list(deep, object(long, field("second", { type: inner })))).toEqual([
			["- **outer**: object", "  - **long**: as in S1", "  - **first**: object like `second` of S1"],
			[`- **long**: string. ${long.description}`, "- **second**: object", "  - **x**: string. A value."],
		]);
	});

	it("keeps the variants of a union apart", () => {
		const type: ValueType = { kind: "union", members: [object(field("a")), object(field("b"))] };
		expect(list(object(field("either", { type })))).toEqual([
			[
				"- **either**: object",
				"  - Variant 1:",
				"    - **a**: string",
				"  - Variant 2:",
				"    - **b**: string",
			],
		]);
	});
});
