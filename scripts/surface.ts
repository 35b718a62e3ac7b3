/**
 * The interface that programs may rely on in this version: commands, file keys, RPC methods, and the error codes and
 * names that the manual documents. `node scripts/surface.ts test/released/<commit>` records it for a release, together
 * with the example files. test/released/surface.test.ts checks the code against the last release's record.
 */

import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import type { Command } from "commander";
import { parseDocument, stringify } from "yaml";
import { z } from "zod";
import { toHex } from "../crypto/encoding/cbor.ts";
import { AlthingError, hasCode } from "../crypto/error.ts";
import { nodeEvent, problemDocument } from "../node/api/common.ts";
import * as eventTypes from "../node/api/eventTypes.ts";
import { exitCodeOf, exitCodes } from "../node/cli/common/exitCodes.ts";
import { buildProgram } from "../node/cli/main.ts";
import { nodeConfigSchema } from "../node/config/schema.ts";
import { rulesFileSchema } from "../node/federation/rules/rulesFile.ts";
import { EXIT } from "../node/lifecycle/exitCodes.ts";
import { methods } from "../node/rpc/methods/index.ts";
import { rulesSchema } from "../protocols/federation/charter/rules.ts";
import {
	centralTraining,
	centralTrees,
	secureMpc,
	setIntersection,
	studies,
} from "../src/catalog/allTechniques.ts";
import { parseAnyJob, resolveSpecification, specificationHash } from "../src/catalog/specification.ts";
import { mappingShape } from "../src/data/mapping/keys.ts";
import { registeredSchemaShape } from "../src/data/schema.ts";
import { boostedSplines, localSplines } from "../src/techniques/boostedSplines/technique.ts";
import { evaluationJobSchema } from "../src/techniques/evaluation/technique.ts";
import { encryptedJobSchema } from "../src/techniques/homomorphic/regression/specification.ts";
import { sumsJobSchema } from "../src/techniques/homomorphic/sums/specification.ts";
import { queryJobSchema } from "../src/techniques/queries/queryJob.ts";
import { queryReleaseSchema } from "../src/techniques/queries/release.ts";
import { jobSpecSchema } from "../src/techniques/training/job/jobSchema.ts";
import { tuningSchema } from "../src/techniques/training/tuning.ts";
import { treeJobSchema } from "../src/techniques/trees/job/treeJob.ts";
import { verticalTreesSchema } from "../src/techniques/vertical/trees/specification.ts";
import { verticalJobSchema } from "../src/techniques/vertical/verticalSpec.ts";
import { sdkNames } from "./releases/sdkNames.ts";
import { listSdkSignatures } from "./releases/sdkSignatures.ts";

const ROOT = join(import.meta.dirname, "..");

/** The schemas of the files that users and programs write, by kind of file. */
export const writtenFiles = {
	"node.yaml": nodeConfigSchema,
	"federated_learning job": jobSpecSchema,
	"query job": queryJobSchema,
	"evaluation job": evaluationJobSchema,
	"vertical_learning job": verticalJobSchema,
	"job for tables": treeJobSchema,
	"vertical trees job": verticalTreesSchema,
	"data description": registeredSchemaShape,
	"federation rules": rulesSchema,
	questions: queryReleaseSchema,
	tuning: tuningSchema,
	"study job": studies.schema,
	"secure_mpc job": secureMpc.schema,
	"psi job": setIntersection.schema,
	"encrypted sums job": sumsJobSchema,
	"encrypted regression job": encryptedJobSchema,
	"differential_privacy job": centralTraining.schema,
	"differential_privacy trees job": centralTrees.schema,
	"boosted splines job": boostedSplines.schema,
	"local_training job": localSplines.schema,
	"rules file": rulesFileSchema,
	mapping: mappingShape,
} as const;

interface CommandSurface {
	readonly aliases: readonly string[];
	readonly arguments: readonly { readonly required: boolean; readonly variadic: boolean }[];
	readonly options: Readonly<Record<string, OptionSurface>>;
}

interface OptionSurface {
	readonly short?: string | undefined;
	readonly value: "none" | "optional" | "required";
	readonly mandatory: boolean;
	readonly choices?: readonly string[] | undefined;
}

interface MethodSurface {
	readonly roles: readonly string[];
	readonly params: unknown;
	readonly result: unknown;
}

export interface Surface {
	readonly commands: Readonly<Record<string, CommandSurface>>;
	/** JSON Schemas. */
	readonly files: Readonly<Record<string, unknown>>;
	readonly methods: Readonly<Record<string, MethodSurface>>;
	/** The schemas of documents that are not the result of any method. */
	readonly documents: Readonly<Record<string, unknown>>;
	readonly exitCodes: Readonly<Record<"althing" | "althing start", Readonly<Record<string, number>>>>;
	/** Maps each error code to the exit code of a command that fails with it. */
	readonly errors: Readonly<Record<string, number>>;
	/** The names of environment variables, metrics, event types and files in the data directory. */
	readonly names: readonly string[];
	/** What the JavaScript, Python and R packages export. */
	readonly sdkNames: readonly string[];
	/** Their members and parameters. */
	readonly sdkSignatures: readonly string[];
}

/** Returns the public surface of the current code. */
export function surface(): Surface {
	const source = ["bin", "crypto", "src", "protocols", "node"].flatMap(sourceTexts).join("\n");
	const literals = [
		...source.matchAll(/"([a-z]+\.[a-z_]+)"/g),
		// The code of a study's refusal may be followed by the variant of its sentence.
		...source.matchAll(/createRefusal\(\s*"([a-z]+\.[a-z_]+)\//g),
	];
	const dotted = new Set(literals.map(([, word = ""]) => word));
	const isFile = (word: string) => /\.(json|lock|sock|token|yaml)$/.test(word);
	const events = Object.values<unknown>(eventTypes).filter((one) => typeof one === "string");
	const errors = [...dotted].filter((word) => !isFile(word) && !methods.has(word) && !events.includes(word));
	const marked = source.match(/\bALTHING_[A-Z_]+|\balthing_[a-z_]+/g) ?? [];
	return {
		commands: Object.fromEntries(
			commandsOf(
				buildProgram(() => undefined),
				[],
			),
		),
		files: mapped(writtenFiles, (schema) => shape(schema, "input")),
		methods: mapped(Object.fromEntries(methods), ({ roles, params, result }) => ({
			roles,
			params: shape(params, "input"),
			result: shape(result, "output"),
		})),
		documents: { event: shape(nodeEvent, "output"), problem: shape(problemDocument, "output") },
		exitCodes: { althing: exitCodes, "althing start": EXIT },
		errors: Object.fromEntries(errors.sort().map((code) => [code, exitCodeOf(new AlthingError(code, ""))])),
		names: [...new Set([...marked, ...events, ...[...dotted].filter(isFile)])].sort(),
		sdkNames: sdkNames(),
		sdkSignatures: listSdkSignatures(),
	};
}

function mapped<Value, Result>(
	record: Readonly<Record<string, Value>>,
	change: (value: Value) => Result,
): Record<string, Result> {
	return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, change(value)]));
}

/** Yields a command and its subcommands under each of their names, so a released name may become an alias. */
function* commandsOf(command: Command, above: readonly string[]): Generator<[string, CommandSurface]> {
	const options = command.options.map((option): [string, OptionSurface] => [
		option.long ?? option.flags,
		{
			short: option.short,
			value: option.required ? "required" : option.optional ? "optional" : "none",
			mandatory: option.mandatory,
			choices: option.argChoices,
		},
	]);
	const given = command.registeredArguments.map(({ required, variadic }) => ({ required, variadic }));
	const names = [command.name(), ...command.aliases()];
	for (const name of names) {
		const path = [...above, name];
		const aliases = names.filter((other) => other !== name);
		yield [path.join(" "), { aliases, arguments: given, options: Object.fromEntries(options) }];
		for (const child of command.commands) yield* commandsOf(child, path);
	}
}

const TOLD = new Set(["$schema", "description", "default", "title"]);

/** Converts a schema to JSON Schema, without human-readable annotations and redundant keywords. */
function shape(schema: z.ZodType, io: "input" | "output"): unknown {
	const says = (key: string, value: unknown) =>
		!TOLD.has(key) && value !== false && Math.abs(Number(value)) !== Number.MAX_SAFE_INTEGER;
	const plain = (value: unknown, isNamed: boolean): unknown => {
		if (Array.isArray(value)) return value.map((one) => plain(one, false));
		if (typeof value !== "object" || value === null) return value;
		return Object.fromEntries(
			Object.entries(value)
				.filter(([key, one]) => isNamed || says(key, one))
				.map(([key, one]) => [key, plain(one, !isNamed && key === "properties")]),
		);
	};
	return plain(z.toJSONSchema(schema, { io, unrepresentable: "any" }), false);
}

function sourceTexts(folder: string): string[] {
	return readdirSync(join(ROOT, folder), { recursive: true, encoding: "utf8" })
		.filter((name) => /\.(ts|mjs)$/.test(name))
		.map((name) => readFileSync(join(ROOT, folder, name), "utf8"));
}

/** Keeps only the errors and names that the docs mention. The rest are internal. */
function documented(whole: Surface): Surface {
	const text = documents()
		.map((file) => readFileSync(file, "utf8"))
		.join("\n");
	const words = new Set(text.match(/[A-Za-z_]+(\.[a-z_]+)?/g));
	// A key of a job file looks like an error code, so only the page of the codes counts.
	const codes = readFileSync(join(ROOT, "docs/reference/error-codes.md"), "utf8");
	return {
		...whole,
		errors: Object.fromEntries(
			Object.entries(whole.errors).filter(([code]) => codes.includes(`\`${code}\``)),
		),
		names: whole.names.filter((name) => words.has(name) || Object.values<unknown>(eventTypes).includes(name)),
	};
}

function documents(): string[] {
	const pages = readdirSync(join(ROOT, "docs"), { recursive: true, encoding: "utf8" });
	return ["README.md", ...pages.filter((name) => name.endsWith(".md")).map((name) => `docs/${name}`)].map(
		(name) => join(ROOT, name),
	);
}

/** A file that this version ships or shows as an example, and its kind. */
export interface Example {
	readonly from: string;
	readonly kind: keyof typeof writtenFiles;
	/** For a job, the hex SHA-256 of the resolved specification. */
	readonly specificationHash?: string;
	readonly text: string;
}

/**
 * Collects every complete example under configs/ and in the docs. The keys of partial examples are covered by
 * the schemas.
 */
function examples(): Example[] {
	const configs = readdirSync(join(ROOT, "configs"), { recursive: true, encoding: "utf8" })
		.filter((name) => name.endsWith(".yaml"))
		.map((name) => ({ from: `configs/${name}`, text: readFileSync(join(ROOT, "configs", name), "utf8") }));
	const shown = documents().flatMap((file) =>
		[...readFileSync(file, "utf8").matchAll(/^```yaml\n(.*?)^```$/gms)].map(([, text = ""]) => ({
			from: relative(ROOT, file),
			text,
		})),
	);
	return [...configs, ...shown].flatMap(({ from, text }) => {
		const value = parseDocument(text).toJS();
		const kind = Object.entries(writtenFiles).find(([, schema]) => schema.safeParse(value).success)?.[0];
		// Any file of plain texts would pass for a mapping.
		if (kind === undefined || (kind === "mapping" && !text.includes("column:"))) return [];
		const hash = kind.endsWith(" job") ? hashOf(text, from) : {};
		return [{ from, kind: kind as Example["kind"], ...hash, text }];
	});
}

/** A job on a dataset that is not built in has no hash until a node adds its schema. */
function hashOf(text: string, from: string): Pick<Example, "specificationHash"> {
	try {
		return { specificationHash: toHex(specificationHash(resolveSpecification(parseAnyJob(text, from)))) };
	} catch (error) {
		if (hasCode(error, "job.unknown_data")) return {};
		throw error;
	}
}

if (process.argv[1] && resolve(process.argv[1]) === import.meta.filename) {
	const [folder] = process.argv.slice(2);
	if (folder === undefined) throw new Error("Name the folder to write to, test/released/<commit>.");
	mkdirSync(folder, { recursive: true });
	writeFileSync(join(folder, "surface.json"), `${JSON.stringify(documented(surface()))}\n`);
	writeFileSync(join(folder, "examples.yaml"), stringify(examples()));
}
