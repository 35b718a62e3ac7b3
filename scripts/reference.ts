/**
 * The reference tables of docs/, made from the code that they describe: commands from the
 * command line's own tree, configuration and job keys from the schemas that check them, RPC
 * methods from the registry. `node scripts/reference.ts` writes them between their markers, and
 * beside them the JSON Schema of node.yaml and the methods of the Python and R clients. Tests fail
 * when one of these is out of date.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Command } from "commander";
import { z } from "zod";
import { RULES } from "../node/api/operations/alertRules.ts";
import { buildProgram } from "../node/cli/main.ts";
import { nodeConfigJsonSchema } from "../node/config/schema.ts";
import { methods } from "../node/rpc/methods/index.ts";
import { CONTROLS } from "../src/compliance/catalogs/catalog.ts";
import { CHECKS, type CheckId } from "../src/compliance/checks/allChecks.ts";
import { encryptedJobSchema } from "../src/techniques/homomorphic/regression/specification.ts";
import { sumsJobSchema } from "../src/techniques/homomorphic/sums/specification.ts";
import { garbledJobSchema, sharedJobSchema } from "../src/techniques/mpc/specification.ts";
import { psiJobSchema } from "../src/techniques/psi/specification.ts";
import { queryJobSchema } from "../src/techniques/queries/technique.ts";
import { jobSpecSchema } from "../src/techniques/training/job/jobSchema.ts";
import { treeJobSchema } from "../src/techniques/trees/job/treeJob.ts";
import { verticalTreesSchema } from "../src/techniques/vertical/trees/specification.ts";
import { verticalJobSchema } from "../src/techniques/vertical/verticalSpec.ts";
import { CHART_SCHEMA, chartSchema } from "./containers/chartSchema.ts";
import { itemRows, jobRows } from "./disclosureTables.ts";
import { GRAFANA_BOARD, grafanaBoard } from "./grafanaBoard.ts";
import { PYTHON_METHODS, pythonMethods } from "./pythonMethods.ts";
import { R_MANUAL, R_METHODS, rManual, rMethods } from "./rMethods.ts";

/** The part of JSON Schema that zod writes for our schemas. */
interface JsonSchema {
	readonly type?: string | readonly string[];
	readonly additionalProperties?: JsonSchema | boolean;
	readonly description?: string;
	/** Files of earlier versions have it: no docs do. */
	readonly deprecated?: boolean;
	readonly default?: unknown;
	readonly const?: unknown;
	readonly enum?: readonly unknown[];
	readonly properties?: Readonly<Record<string, JsonSchema>>;
	readonly required?: readonly string[];
	readonly oneOf?: readonly JsonSchema[];
	readonly anyOf?: readonly JsonSchema[];
	readonly items?: JsonSchema | false;
	readonly prefixItems?: readonly JsonSchema[];
	readonly minimum?: number;
	readonly maximum?: number;
	readonly exclusiveMinimum?: number;
	readonly exclusiveMaximum?: number;
	readonly minLength?: number;
	readonly maxLength?: number;
	readonly minItems?: number;
	readonly maxItems?: number;
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
	const line = (cells: readonly string[]) =>
		`| ${cells.map((cell) => cell.replaceAll("|", "\\|").replaceAll("\n", " ")).join(" | ")} |`;
	return [line(head), `|${head.map(() => "---|").join("")}`, ...rows.map(line)].join("\n");
}

const code = (text: string) => `\`${text}\``;

function checkTable(): string {
	const rows = (Object.keys(CHECKS) as CheckId[]).sort().map((check) => {
		const controls = CONTROLS.filter(({ checks }) => checks.includes(check)).map(({ id }) => id);
		return [code(check), code(CHECKS[check].evidence), CHECKS[check].text, controls.join(", ")];
	});
	return table(["check", "evidence", "passes when", "controls"], rows);
}

function commandTable(): string {
	const leaves: Command[] = [];
	const collect = (command: Command): void => {
		if (command.commands.length === 0) leaves.push(command);
		else command.commands.forEach(collect);
	};
	collect(buildProgram(() => undefined));
	return table(
		["command", "what it does", "options"],
		leaves.map((leaf) => {
			const names: string[] = [];
			for (let at: Command | null = leaf; at !== null; at = at.parent) names.unshift(at.name());
			const given = leaf.registeredArguments.map((one) =>
				one.required ? `<${one.name()}>` : `[${one.name()}]`,
			);
			const options = leaf.options.map((option) => {
				const choices = option.argChoices === undefined ? "" : `: ${option.argChoices.join(", ")}`;
				const fallback =
					typeof option.defaultValue === "string" || typeof option.defaultValue === "number"
						? ` (default ${option.defaultValue})`
						: "";
				return `${code(option.flags)}${option.mandatory ? " (required)" : ""} ${option.description}${choices}${fallback}`;
			});
			return [code([...names, ...given].join(" ")), leaf.description(), options.join("; ")];
		}),
	);
}

function methodTable(): string {
	return table(
		["method", "what it does", "roles beside admin", "errors of its own"],
		[...methods.values()].map((method) => [
			code(method.name),
			method.summary,
			method.roles.join(", ") || "none",
			(method.errors ?? []).map(code).join(", "),
		]),
	);
}

/** Zod writes the range of a safe integer where a schema names no bound. */
function bound(value: number | undefined): number | undefined {
	return value === undefined || Math.abs(value) === Number.MAX_SAFE_INTEGER ? undefined : value;
}

function allowed(schema: JsonSchema): string {
	if (schema.const !== undefined) return code(String(schema.const));
	if (schema.enum !== undefined) return schema.enum.map((one) => code(String(one))).join(", ");
	const choices = schema.anyOf ?? schema.oneOf;
	if (choices !== undefined) return [...new Set(choices.map(allowed))].join(" or ");
	if (schema.type === "array") {
		if (schema.prefixItems !== undefined) {
			const items = schema.prefixItems.map(allowed);
			const isLong = items.length > 1 && (items[0]?.includes(",") ?? false) && new Set(items).size === 1;
			return isLong ? `${items.length} times ${items[0]}` : `[${items.join(", ")}]`;
		}
		return `list of ${schema.items ? allowed(schema.items) : "anything"}`;
	}
	if (schema.properties !== undefined) return objectKeys(schema);
	if (typeof schema.additionalProperties === "object") return "mapping";
	const least = bound(schema.minimum);
	const most = bound(schema.maximum);
	const isRange = least !== undefined && most !== undefined;
	const limits = [
		isRange ? `${least} to ${most}` : least === undefined ? "" : `at least ${least}`,
		schema.exclusiveMinimum === undefined ? "" : `above ${schema.exclusiveMinimum}`,
		isRange || most === undefined ? "" : `at most ${most}`,
		schema.exclusiveMaximum === undefined ? "" : `below ${schema.exclusiveMaximum}`,
		schema.maxLength === undefined ? "" : `at most ${schema.maxLength} characters`,
	].filter((part) => part !== "");
	// What takes numbers and truth values beside texts reads them as texts.
	const type = Array.isArray(schema.type) ? "string" : schema.type;
	return [type === "string" ? "text" : (type ?? "anything"), ...limits].join(", ");
}

/** The keys of an object that stands in a list; one that is told apart by a kind has too many shapes to print. */
function objectKeys({ properties = {} }: JsonSchema): string {
	const isOneOfMany = Object.values(properties).some((one) => one.const !== undefined);
	return isOneOfMany ? "object" : code(`{ ${Object.keys(properties).join(", ")} }`);
}

/** The key by whose constant the variants are told apart. */
function discriminatorOf(variants: readonly JsonSchema[] | undefined): string | undefined {
	const [first, ...others] = variants ?? [];
	return Object.entries(first?.properties ?? {}).find(
		([key, one]) =>
			one.const !== undefined && others.every(({ properties }) => properties?.[key]?.const !== undefined),
	)?.[0];
}

/** Keys that have a page of their own, or a section with an example. */
const ELSEWHERE: Readonly<Record<string, string>> = {
	"data.description":
		"what the records look like ([format](jobs.md#the-data-description)); by default as whoever submits the job registered them",
	personalization: "models of the organizations' own ([keys](heterogeneity.md#keys))",
	selection: "who contributes to a round; everybody without it ([keys](selection.md#keys))",
	compression: "fewer bytes for an update ([keys](compression.md#keys))",
	robustness: "what stands against wrong updates ([keys](robustness.md#keys))",
};

function keyRows(schema: JsonSchema, path: string, required: boolean): string[][] {
	const variants = (schema.oneOf ?? schema.anyOf)?.filter(({ deprecated }) => deprecated !== true);
	const discriminator = discriminatorOf(variants);
	if (variants !== undefined && discriminator !== undefined) {
		const rowsOf = (variant: JsonSchema, keys: readonly string[]) =>
			keys.flatMap((key) =>
				keyRows(variant.properties?.[key] ?? {}, `${path}.${key}`, variant.required?.includes(key) ?? false),
			);
		const isShared = (key: string) =>
			new Set(
				variants.map(({ properties, required: wanted }) =>
					JSON.stringify([properties?.[key] ?? null, wanted?.includes(key) ?? false]),
				),
			).size === 1;
		/** By row, the kinds that have the key alike. */
		const kindsOf = new Map<string, string[]>();
		const kinds = variants.map((variant) => {
			const { [discriminator]: kind, ...rest } = variant.properties ?? {};
			const name = code(String(kind?.const));
			const keys = Object.keys(rest).filter((key) => !isShared(key));
			const rows = rowsOf(variant, keys);
			for (const row of rows) kindsOf.set(row.join(), [...(kindsOf.get(row.join()) ?? []), name]);
			return { name, meaning: kind?.description ?? "", rows };
		});
		const isOwn = (row: readonly string[]) => kindsOf.get(row.join())?.length === 1;
		const several = new Map(kinds.flatMap(({ rows }) => rows.map((row) => [row.join(), row])));
		const title = code(`${path}.${discriminator}`);
		const wanted = required ? "required" : "";
		// Kinds that have nothing to say for themselves stand in one row.
		const isPlain = ({ meaning, rows }: (typeof kinds)[number]) => meaning === "" && !rows.some(isOwn);
		const plain = kinds.filter(isPlain).map(({ name }) => name);
		const shared = Object.keys(variants[0]?.properties ?? {}).filter(isShared);
		return [
			...(plain.length === 0 ? [] : [[`${title}: ${plain.join(", ")}`, "", wanted, ""]]),
			...kinds
				.filter((kind) => !isPlain(kind))
				.flatMap(({ name, meaning, rows }) => [
					[`${title}: ${name}`, "", wanted, meaning],
					...rows.filter(isOwn),
				]),
			...[...several]
				.filter(([, row]) => !isOwn(row))
				.map(([text, [key = "", values = "", fallback = "", meaning = ""]]) => [
					key,
					values,
					fallback,
					`${kindsOf.get(text)?.join(", ")}${meaning === "" ? "" : `: ${meaning}`}`,
				]),
			...rowsOf(variants[0] ?? {}, shared),
		];
	}
	if (variants?.every(({ properties }) => properties !== undefined)) {
		const rows = variants.flatMap((variant) => keyRows(variant, path, required));
		return rows.filter((row, i) => rows.findIndex((other) => other.join() === row.join()) === i);
	}
	if (schema.properties !== undefined) {
		return Object.entries(schema.properties).flatMap(([key, one]) => {
			const inner = path === "" ? key : `${path}.${key}`;
			const isRequired = schema.required?.includes(key) ?? false;
			const elsewhere = ELSEWHERE[inner];
			if (elsewhere === undefined) return keyRows(one, inner, isRequired);
			return [[code(inner), "mapping", isRequired ? "required" : "", elsewhere]];
		});
	}
	const fallback = schema.default === undefined ? "" : code(JSON.stringify(schema.default));
	return [[code(path), allowed(schema), required ? "required" : fallback, schema.description ?? ""]];
}

const KEY_HEAD = ["key", "allowed", "default", "meaning"];

function keyTable(schema: JsonSchema): string {
	return table(KEY_HEAD, keyRows(schema, "", true));
}

/** Of one part of a training job's file. */
function trainingKeyTable(part: "personalization" | "selection" | "compression" | "robustness"): string {
	const { properties } = z.toJSONSchema(jobSpecSchema, { io: "input" }) as JsonSchema;
	return table(KEY_HEAD, keyRows(properties?.[part] ?? {}, part, false));
}

/** Generated parts by file (in docs/) and by the name in their markers. */
export function references(): Readonly<Record<string, Readonly<Record<string, string>>>> {
	return {
		"alerts.md": {
			rules: table(
				["rule", "severity", "meaning"],
				Object.entries(RULES).map(([rule, { severity, summary }]) => [code(rule), severity, summary]),
			),
		},
		"cli.md": { commands: commandTable() },
		"configuration.md": { keys: keyTable(nodeConfigJsonSchema() as JsonSchema) },
		"disclosure.md": {
			jobs: table(
				["jobs", "technique", "exact, no differential privacy", "differentially private", "status"],
				jobRows(),
			),
			items: table(
				["technique", "item", "what, in the first job that has it", "to whom", "assumes"],
				itemRows(),
			),
		},
		"encryption.md": {
			"keys of sums": keyTable(
				z.toJSONSchema(sumsJobSchema.omit({ program: true }), { io: "input" }) as JsonSchema,
			),
			"keys of regressions": keyTable(z.toJSONSchema(encryptedJobSchema, { io: "input" }) as JsonSchema),
		},
		"jobs.md": {
			keys: keyTable(z.toJSONSchema(jobSpecSchema, { io: "input" }) as JsonSchema),
		},
		"queries.md": {
			keys: keyTable(
				z.toJSONSchema(queryJobSchema.pick({ query: true, aggregation: true }), {
					io: "input",
				}) as JsonSchema,
			),
		},
		"heterogeneity.md": { keys: trainingKeyTable("personalization") },
		"selection.md": { keys: trainingKeyTable("selection") },
		"compliance-checks.md": { checks: checkTable() },
		"compression.md": { keys: trainingKeyTable("compression") },
		"robustness.md": { keys: trainingKeyTable("robustness") },
		"mpc.md": {
			"program keys": keyTable(
				z.toJSONSchema(sharedJobSchema.pick({ program: true }), { io: "input" }) as JsonSchema,
			),
			"garbled program keys": keyTable(
				z.toJSONSchema(garbledJobSchema.pick({ program: true }), { io: "input" }) as JsonSchema,
			),
		},
		"psi.md": { keys: keyTable(z.toJSONSchema(psiJobSchema, { io: "input" }) as JsonSchema) },
		"rpc.md": { methods: methodTable() },
		"trees.md": {
			keys: keyTable(
				z.toJSONSchema(treeJobSchema.pick({ model: true, training: true, privacy: true }), {
					io: "input",
				}) as JsonSchema,
			),
		},
		"vertical.md": { keys: keyTable(z.toJSONSchema(verticalJobSchema, { io: "input" }) as JsonSchema) },
		"vertical-trees.md": {
			keys: keyTable(z.toJSONSchema(verticalTreesSchema, { io: "input" }) as JsonSchema),
		},
	};
}

/** The text with every generated part replaced. @throws Error when a marker is missing */
export function withReferences(text: string, parts: Readonly<Record<string, string>>): string {
	let result = text;
	for (const [name, part] of Object.entries(parts)) {
		const begin = `<!-- generated: ${name} (npm run docs) -->`;
		const end = `<!-- end: ${name} -->`;
		const from = result.indexOf(begin);
		const to = result.indexOf(end);
		if (from < 0 || to < from) throw new Error(`There are no markers ${begin} ... ${end}.`);
		result = `${result.slice(0, from)}${begin}\n\n${part}\n\n${result.slice(to)}`;
	}
	return result;
}

if (process.argv[1] && resolve(process.argv[1]) === import.meta.filename) {
	for (const [file, parts] of Object.entries(references())) {
		const path = join(import.meta.dirname, "../docs", file);
		writeFileSync(path, withReferences(readFileSync(path, "utf8"), parts));
		console.log(`docs/${file}`);
	}
	const whole = {
		"configs/node.schema.json": `${JSON.stringify(nodeConfigJsonSchema(), undefined, "\t")}\n`,
		[GRAFANA_BOARD]: grafanaBoard(),
		[CHART_SCHEMA]: chartSchema(),
		[PYTHON_METHODS]: pythonMethods(),
		[R_METHODS]: rMethods(),
		[R_MANUAL]: rManual(),
	};
	for (const [file, text] of Object.entries(whole)) {
		writeFileSync(join(import.meta.dirname, "..", file), text);
		console.log(file);
	}
}
