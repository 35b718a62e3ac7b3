import { readdirSync, readFileSync } from "node:fs";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { AlthingError } from "#crypto/error.ts";
import { parseOpenJob } from "#src/catalog/protocolChoice.ts";
import { checkAnyJob, parseAnyJob } from "#src/catalog/specification.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { MAX_ALIASES, MAX_DEPTH } from "#src/yaml/parse.ts";
import { ANY_MAPPING, readYaml } from "#src/yaml/read.ts";

const ORIGIN = { file: "f.yaml", code: "test.invalid" };
const JOBS = new URL("../../../configs/jobs/", import.meta.url);
const JOB = `name: digits
technique: federated_learning
data:
  set: digits-8x8
model:
  kind: softmax_regression
training:
  algorithm: fedsgd
  rounds: 20
  serverLearningRate: 0.5
  expectedBatch: 1000
privacy:
  mechanism: distributed_gaussian
  epsilon: 2
  delta: 1e-6
  samplingRate: 0.5
  clippingNorm: 1
`;
const SCHEMA = `name: visits
label: { kind: none }
features:
  scale: symmetric
  columns:
    ward: { kind: category, values: [A, B] }
    age: { kind: number, bounds: [0, 100], missing: 50 }
`;

const job = (text: string) => parseAnyJob(text, "f.yaml");
const schema = (text: string) => readYaml(text, datasetSchemaShape, ORIGIN).data;
const mapping = (text: string) => readYaml(text, ANY_MAPPING, ORIGIN).data;

describe("YAML as people type it", () => {
	it.each([
		["old Mac line ends", /\n/g, "\r"],
		["a Markdown fence", /^[\s\S]*$/g, "```yaml\n$&```\n"],
		["document markers", /^[\s\S]*$/g, "---\n$&---\n"],
		["a keyword in capitals", "fedsgd", "FedSGD"],
		["the technique as words", "federated_learning", "Federated Learning"],
		["a discriminator with a period", "softmax_regression", "Softmax_regression."],
		["full-width letters", "fedsgd", "ｆｅｄｓｇｄ"],
		["quoted numbers", /: ([\d.e-]+)$/gm, ': "$1"'],
		["grouped digits", "1000", "1_000"],
		["keys in snake case", "samplingRate", "sampling_rate"],
		["a capitalized technique key", "technique:", "Technique:"],
		["a capitalized discriminator key", "mechanism:", "MECHANISM:"],
		["no-break spaces", / /g, "\u00a0"],
		["a no-break space before a colon", "rounds:", "rounds\u00a0:"],
		["no space after a key", "rounds: ", "rounds:"],
		["no space after a section's only key", "set: ", "set:"],
		["one tab", "  rounds", "\trounds"],
		["tabs throughout", /^ {2}/gm, "\t"],
		["typographic quotes", "digits-8x8", "“digits-8x8”"],
	])("reads a job with %s", (_, from, to) => {
		const typed = JOB.replace(from, to);
		expect(typed).not.toBe(JOB);
		expect(job(typed)).toEqual(job(JOB));
	});

	it("reads every shipped job as plain YAML does", () => {
		for (const file of readdirSync(JOBS)) {
			const text = readFileSync(new URL(file, JOBS), "utf8");
			if (!text.includes("automatic")) expect(job(text), file).toEqual(checkAnyJob(parse(text)));
		}
	});

	it("recognizes the keywords that select a job's schema", () => {
		const trees = readFileSync(new URL("spambase-boosted-trees.yaml", JOBS), "utf8");
		expect(job(trees.replace("kind: boosted_trees", "kind: Boosted-Trees"))).toEqual(job(trees));
		const mean = readFileSync(new URL("mpc-mean.yaml", JOBS), "utf8").replace(/^protocol:.*\n/m, "");
		expect(parseOpenJob(`${mean}\nprotocol: Automatic\n`, "f.yaml").protocol).toBe("automatic");
	});

	it("keeps categories as they were typed", () => {
		const typed = job(`name: 2024
technique: secure_mpc
protocol: secret_sharing
privacy: { mechanism: none }
data: { set: regions }
program:
  name: histogram
  by: [{ column: 2020, categories: [01, 02, 10, 0x1F, NULL, true, 12345678901234567890] }]
  where: [{ column: code, equals: 250.10 }]
`);
		expect(typed).toHaveProperty("program.by", [
			{ column: "2020", categories: ["01", "02", 10, "0x1F", "NULL", "true", "12345678901234567890"] },
		]);
		expect(typed).toHaveProperty("program.where", [{ column: "code", equals: "250.10" }]);
	});

	it("keeps a schema's column names, classes and values, and the spaces inside them", () => {
		const { label, features } = schema(
			SCHEMA.replace("{ kind: none }", "{ kind: class, column: y, classes: [01, 1.0], otherwise: 01 }")
				.replace("ward:", "007:\u00a0")
				.replace("[A, B]", `[Kind, “N\u00a0A”, "x,\u00a0y", TRUE]`),
		);
		expect(label).toMatchObject({ classes: ["01", "1.0"], otherwise: "01" });
		expect(columnsOf(features)[0]).toMatchObject({
			name: "007",
			values: ["Kind", "N\u00a0A", "x,\u00a0y", "TRUE"],
		});
	});

	it("takes any printable text as a schema's name", () => {
		expect(schema(SCHEMA.replace("visits", "Visites à l'hôpital".normalize("NFD"))).name).toBe(
			"Visites à l'hôpital",
		);
		expect(() => schema(SCHEMA.replace("visits", '"a\\e[2J"'))).toThrow(/1:7: name: must be one line/);
	});

	it("keeps the text of categories in a merged list", () => {
		const { features } = schema(`${SCHEMA}    x: { <<: [{ kind: category }, { values: [01, 02] }] }\n`);
		expect(columnsOf(features).at(-1)).toMatchObject({ values: ["01", "02"] });
	});

	it("refuses a key that repeats through an alias", () => {
		expect(() => mapping("&k a: 1\n*k : 2")).toThrow("2:1: Map keys must be unique");
		expect(() => mapping("a: &k b\n*k : 2")).not.toThrow();
	});

	it("resolves anchors and merge keys for hundreds of columns", () => {
		const columns = Array.from(
			{ length: 300 },
			(_, i) => `    c${i}: { <<: *number, missing: "${i % 7}" }\n`,
		);
		const { features } = schema(SCHEMA.replace("age: ", "age: &number ") + columns.join(""));
		expect(columnsOf(features).at(-1)).toMatchObject({ name: "c299", bounds: [0, 100], missing: 5 });
	});

	it.each([
		["a decimal comma", "epsilon: 2", "epsilon: 0,5", /f\.yaml:14:12: privacy\.epsilon: .*decimal point/],
		["a key in two spellings", "  delta", "  Epsilon: 8\n  delta", /15:3: privacy\.Epsilon: unknown key/],
		["a repeated key", "  delta", "  epsilon: 8\n  delta", /15:3: Map keys must be unique/],
		["a misspelled key", "epsilon", "epsilom", /unknown key "epsilom" \(did you mean epsilon\?\)/],
		["a second document", "privacy:", "---\nprivacy:", /second YAML document/],
		["an open typographic quote", "digits-8x8", "“digits #8”", /4:8: .*straight quotes/],
	])("refuses %s", (_, from, to, message) => {
		expect(() => job(JOB.replace(from, to))).toThrow(message);
	});

	it("refuses a tab whose width decides the meaning", () => {
		expect(() => mapping("a:\n  b:\n\tc: 1\n")).toThrow(/f\.yaml:3:1: .*width of this tab/);
	});

	it("leaves a valid file as it stands", () => {
		expect(mapping("a: [\n  host:4001\n  ]\nb: |\n  x:y\n  \tz\n")).toEqual({
			a: ["host:4001"],
			b: "x:y\n\tz\n",
		});
	});

	it("answers any damaged job with a job or a typed error", { tags: "slow" }, async () => {
		const pieces = fc.constantFrom(
			..."\t\n\r :-[]{},#&*!|>'\"?%“\u00a0",
			"<<: ",
			"!!binary ",
			"!!set ",
			"*a",
			"&a ",
		);
		await fc.assert(
			fc.property(fc.array(fc.tuple(fc.nat(JOB.length), pieces), { maxLength: 4 }), (edits) => {
				try {
					job(edits.reduce((text, [at, piece]) => text.slice(0, at) + piece + text.slice(at), JOB));
				} catch (error) {
					if (!(error instanceof AlthingError)) throw error;
				}
			}),
			{ numRuns: 400 },
		);
	});
});

describe("limits of a YAML file", () => {
	const flow = (depth: number) => `a: ${"[".repeat(depth - 1)}${"]".repeat(depth - 1)}`;
	const block = (depth: number) =>
		`${Array.from({ length: depth }, (_, i) => `${" ".repeat(i)}a:`).join("\n")} 1`;
	const aliases = (count: number) => `a: &a 1\nb: [${"*a, ".repeat(count)}]`;

	it("takes the deepest nesting and names the limit beyond it", () => {
		for (const nested of [flow, block]) {
			expect(mapping(nested(MAX_DEPTH))).toHaveProperty("a");
			expect(() => mapping(nested(MAX_DEPTH + 1))).toThrow("more than 64 levels");
		}
		for (const text of [flow(400_000), "- ".repeat(400_000), "? ".repeat(400_000), "{a: ".repeat(200_000)])
			expect(() => mapping(text)).toThrow("more than 64 levels");
	});

	it("takes the most aliases and names the limit beyond them", () => {
		expect(mapping(aliases(MAX_ALIASES)).b).toHaveLength(MAX_ALIASES);
		expect(() => mapping(aliases(MAX_ALIASES + 1))).toThrow("limit of 2000 aliases");
	});

	it("refuses aliases that multiply, nest or contain themselves", () => {
		const chain = (link: (alias: string) => string) =>
			`a0: &a0 {x: 1}\n${Array.from({ length: 70 }, (_, i) => `a${i + 1}: &a${i + 1} ${link(`*a${i}`)}`).join("\n")}`;
		expect(() => mapping(chain((one) => `[${one}, ${one}]`))).toThrow("limit of 1000000 values");
		expect(() => mapping(chain((one) => `{<<: [${one}, ${one}]}`))).toThrow("limit of 1000000 values");
		expect(() => mapping(chain((one) => `[${one}]`))).toThrow("more than 64 levels");
		expect(() => mapping("a: &a [*a]")).toThrow("contains it");
	});

	it("lists the first problems of many and counts the others", { tags: "slow" }, () => {
		const keys = Array.from({ length: 20_000 }, (_, i) => `k${i}: 1\n`).join("");
		expect(() => schema(SCHEMA + keys)).toThrow(/"k49".*\nf\.yaml: 19950 more problems$/);
	});
});
