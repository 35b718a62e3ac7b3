import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { parse, stringify } from "yaml";
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { parseConfig } from "#node/config/loadConfig.ts";
import { parseOpenJob } from "#src/catalog/protocolChoice.ts";
import { derivationKeys } from "#src/data/features/derivationKeys.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { checkValue, MAX_ISSUES } from "#src/yaml/issues.ts";

const JOBS = new URL("../../../configs/jobs/", import.meta.url);
const STOCK = /Invalid|Too (big|small)|Unrecognized|must have a valid value|undefined|\[object/;

function problemsOf(check: () => unknown): string[] {
	try {
		check();
		return [];
	} catch (error) {
		if (error instanceof AlthingError) return error.message.split("\n");
		throw error;
	}
}

const problems = (schema: z.ZodType, value: unknown) =>
	problemsOf(() =>
		checkValue({ key: value }, z.strictObject({ key: schema }), { code: "test.invalid", root: "all" }),
	);

const shape = z.discriminatedUnion("kind", [
	z.strictObject({ kind: z.literal("box"), size: z.int().min(1).max(9) }),
	z.strictObject({ kind: z.literal("ball"), size: z.number().positive() }),
]);
const source = z.union([
	z.strictObject({ file: z.string() }),
	z.strictObject({ url: z.url(), port: z.int().max(99) }),
]);

describe("a validation error says what is allowed, once", () => {
	it.each<[z.ZodType, unknown, string]>([
		[z.int().min(1).max(64), 65, "key: must be an integer from 1 to 64"],
		[z.int().min(1).max(64), 0.5, "key: must be an integer from 1 to 64"],
		[z.int().min(1), undefined, "key: is missing; it must be an integer of at least 1"],
		[z.number().positive().max(100), 0, "key: must be a number above 0 and at most 100"],
		[z.number().min(0).lt(1), 1, "key: must be a number of at least 0 and below 1"],
		[
			z.strictObject({ sql: z.string() }),
			parse("{ sql: least(a, b) }"),
			'key.b): unknown key "b)"; inside { }, a comma ends a value, so put the whole value in double quotes',
		],
		[
			derivationKeys,
			{ derive: { ill: "x > 0" } },
			"key.derive.ill: must be a mapping such as { expression: age > 50 }",
		],
		[z.boolean(), 3, "key: must be true or false"],
		[z.string().min(1).max(8), "a secret value", "key: must be text of 1 to 8 characters"],
		[z.string().regex(/^[0-9a-f]{64}$/), "x", "key: must be 64 lowercase hexadecimal digits"],
		[z.string().regex(/^v\d$/), "x", "key: must be text that matches the pattern /^v\\d$/"],
		[z.string().regex(/^v\d$/, "use v1 to v9"), "x", "key: use v1 to v9"],
		[z.iso.datetime(), "noon", "key: must be an ISO 8601 time such as 2025-01-31T12:00:00Z"],
		[z.array(z.int()).min(1), [], "key: must be a list of at least 1 item"],
		[z.array(z.int()), [1, "b"], "key.1: must be an integer"],
		[z.tuple([z.number(), z.number()]), [1], "key: must be a list of 2 numbers"],
		[
			z.enum(["low", "high"]),
			"hihg",
			'key: "hihg" is not allowed (did you mean high?); it must be one of low, high',
		],
		[z.union([z.literal("all"), z.array(z.string())]), 3, "key: must be all, or a list"],
		[z.union([z.literal("auto"), z.int().min(2)]), 1, "key: must be auto, or an integer of at least 2"],
		[shape, { kind: "cone" }, 'key.kind: "cone" is not allowed; it must be one of box, ball'],
		[shape, {}, "key.kind: is missing; it must be one of box, ball"],
		[shape, { kind: "box", size: 0 }, "key.size: must be an integer from 1 to 9"],
		[shape, { kind: "ball", size: 0 }, "key.size: must be a number above 0"],
		[
			shape,
			{ kind: "box", size: 1, sise: 1 },
			'key.sise: unknown key "sise" (did you mean size?); allowed keys: kind, size',
		],
		[source, { url: "https://example.org" }, "key.port: is missing; it must be an integer of at most 99"],
		[source, { file: 1 }, "key.file: must be text"],
		[
			z.record(z.string().max(2), z.int()),
			{ abc: 1 },
			"key.abc: this key is not allowed (must be text of at most 2 characters)",
		],
	])("case %#", (schema, value, expected) => {
		expect(problems(schema, value)).toEqual([expected]);
	});

	it("offers only the keywords of the option that applies", () => {
		const options = z.discriminatedUnion("mode", [
			z.object({ mode: z.literal("a"), rule: z.enum(["mean", "sum"]) }),
			z.object({ mode: z.literal("b"), rule: z.enum(["median"]) }),
		]);
		const schema = z.preprocess((value) => ({ ...(value as object), mode: "b" }), options);
		expect(problems(schema, { rule: "sum" })).toEqual(['key.rule: "sum" is not allowed; it must be median']);
	});

	it("accepts a valid value", () => {
		expect(problems(shape, { kind: "box", size: 3 })).toEqual([]);
	});

	it("limits the number of problems", () => {
		expect(problems(z.array(z.int()), new Array(1000).fill("x"))).toHaveLength(MAX_ISSUES);
	});

	it("names the column of a dataset schema", () => {
		const features = { scale: "symmetric", columns: [{ name: "age", kind: "number", bounds: [0] }] };
		const [problem] = problems(datasetSchemaShape, { name: "patients", features, label: { kind: "none" } });
		expect(problem).toBe("key.features.columns.0.bounds: must be a list of 2 numbers");
	});
});

/** Copies of a value with one mistake each. Only the first entries of long lists and mappings are changed. */
function* mistakes(value: unknown): Generator<unknown> {
	yield* ["nonsense!", -1e12, [[true]], { nonsense: 1 }, undefined];
	if (typeof value !== "object" || value === null) return;
	if (!Array.isArray(value)) yield { ...value, nonsense: 1 };
	for (const [key, inner] of Object.entries(value).slice(0, Array.isArray(value) ? 1 : 10))
		for (const wrong of mistakes(inner)) yield Object.assign(structuredClone(value), { [key]: wrong });
}

function expectExplained(valid: unknown, read: (text: string) => unknown): void {
	const all = [...mistakes(valid)].map((wrong) => problemsOf(() => read(stringify(wrong ?? null))));
	expect(all.filter(({ length }) => length > 0).length).toBeGreaterThan(all.length / 2);
	expect(all.flat().filter((line) => STOCK.test(line))).toEqual([]);
	expect(all.filter((lines) => new Set(lines).size < lines.length)).toEqual([]);
}

describe("no mistake gets a stock message", () => {
	const jobs = readdirSync(JOBS)
		.filter((name) => name.endsWith(".yaml"))
		.map((name) => ({ name, job: parse(readFileSync(new URL(name, JOBS), "utf8")) }));
	const oneOfEachKind = [
		...Map.groupBy(jobs, ({ job }) => [job.technique, "program" in job].join()).values(),
	];

	it.each(oneOfEachKind.map(([first]) => first!))("in $name", { tags: "slow" }, ({ job }) => {
		expectExplained(job, (text) => parseOpenJob(text, "job.yaml"));
	});

	it("in node.yaml", () => {
		const { organization, policy, network, log } = parseConfig("organization: { name: A }", "node.yaml");
		expectExplained({ organization, policy, network, log }, (text) => parseConfig(text, "node.yaml"));
	});
});
