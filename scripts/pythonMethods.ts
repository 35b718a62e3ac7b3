/**
 * Generates typed Python methods for the admin RPC from its method registry. `npm run docs` writes the file,
 * and test/scripts/docs.test.ts fails when it is out of date.
 */
import { z } from "zod";
import * as callSchemas from "../node/api/call.ts";
import * as budgetSchemas from "../node/api/data/budget.ts";
import * as datasetSchemas from "../node/api/data/datasets.ts";
import * as privacySchemas from "../node/api/data/privacy.ts";
import * as querySchemas from "../node/api/data/queries.ts";
import * as tuningSchemas from "../node/api/data/tuning.ts";
import * as membershipSchemas from "../node/api/federation/membership.ts";
import * as keySchemas from "../node/api/federation/thresholdKey.ts";
import * as jobSchemas from "../node/api/jobs/jobs.ts";
import * as modelSchemas from "../node/api/jobs/models.ts";
import * as trainerSchemas from "../node/api/jobs/trainers.ts";
import * as nodeSchemas from "../node/api/operations/node.ts";
import { methods } from "../node/rpc/methods/index.ts";
import type { Method } from "../node/rpc/registry.ts";

export const PYTHON_METHODS = "sdk/python/src/althing_node/methods.py";

/** Modules whose exported schemas give their names to Python classes. */
const NAMED_SCHEMAS = [
	callSchemas,
	nodeSchemas,
	membershipSchemas,
	datasetSchemas,
	querySchemas,
	tuningSchemas,
	jobSchemas,
	modelSchemas,
	trainerSchemas,
	budgetSchemas,
	keySchemas,
	privacySchemas,
];

/** The subset of JSON Schema that zod emits for the registry. */
interface JsonSchema {
	readonly type?: string;
	readonly const?: unknown;
	readonly enum?: readonly unknown[];
	readonly properties?: Readonly<Record<string, JsonSchema>>;
	readonly required?: readonly string[];
	readonly additionalProperties?: JsonSchema | boolean;
	readonly items?: JsonSchema;
	readonly prefixItems?: readonly JsonSchema[];
	readonly anyOf?: readonly JsonSchema[];
	readonly oneOf?: readonly JsonSchema[];
}

const KEYWORDS = new Set(["from", "import", "continue", "global", "class", "pass", "in", "is"]);

/** Appends an underscore to Python keywords, as the standard library does. */
function nameOf(name: string): string {
	return KEYWORDS.has(name) ? `${name}_` : name;
}

function capitalized(name: string): string {
	return name.charAt(0).toUpperCase() + name.slice(1);
}

function jsonSchema(schema: z.ZodType, io: "input" | "output"): JsonSchema {
	return z.toJSONSchema(schema, { io, target: "draft-2020-12" }) as JsonSchema;
}

interface Dictionary {
	readonly name: string;
	/** The type of each key. */
	readonly keys: ReadonlyMap<string, string>;
}

/** Fewer keys can be part of another dictionary by chance. */
const FEWEST_INHERITED_KEYS = 5;

/** Collects the names and definitions of the dictionary types in results. */
class PythonTypes {
	/** Type names by serialized schema, so that equal schemas share one type. */
	readonly #names = new Map<string, string>();
	/** The names that the node's own code uses for a shape. */
	readonly #known = new Map<string, string>();
	readonly #dictionaries: Dictionary[] = [];

	constructor() {
		for (const exported of NAMED_SCHEMAS)
			for (const [name, schema] of Object.entries(exported))
				if (schema instanceof z.ZodObject)
					this.#known.set(keyOf(jsonSchema(schema, "output")), capitalized(name));
	}

	/** @param path names the type if the node's code has no name for it */
	of(schema: JsonSchema, path: string): string {
		const { type, items, properties, additionalProperties: rest } = schema;
		const choices = schema.anyOf ?? schema.oneOf;
		if (choices !== undefined) return this.#either(choices, path);
		if (schema.enum !== undefined || "const" in schema)
			return `Literal[${(schema.enum ?? [schema.const]).map(literal).join(", ")}]`;
		// Inside the generated classes, `list` is a method name.
		if (schema.prefixItems !== undefined) return `List[${this.#either(schema.prefixItems, path)}]`;
		if (type === "array") return `List[${items === undefined ? "Any" : this.of(items, path)}]`;
		if (properties !== undefined) return this.#dictionary(schema, properties, path);
		if (type === "object")
			return `dict[str, ${typeof rest === "object" ? this.of(rest, `${path}Value`) : "Any"}]`;
		return (
			{ string: "str", integer: "int", number: "float", boolean: "bool", null: "None" }[type ?? ""] ?? "Any"
		);
	}

	#either(choices: readonly JsonSchema[], path: string): string {
		const isAlone = choices.filter(({ properties }) => properties !== undefined).length === 1;
		return [...new Set(choices.map((one, i) => this.of(one, isAlone ? path : `${path}${i + 1}`)))].join(
			" | ",
		);
	}

	#dictionary(schema: JsonSchema, properties: NonNullable<JsonSchema["properties"]>, path: string): string {
		const key = keyOf(schema);
		const written = this.#names.get(key);
		if (written !== undefined) return written;
		const name = this.#known.get(key) ?? path;
		this.#names.set(key, name);
		const keys = Object.entries(properties).map(([property, of]) => {
			const one = this.of(of, name + capitalized(property));
			return [property, schema.required?.includes(property) ? one : `NotRequired[${one}]`] as const;
		});
		this.#dictionaries.push({ name, keys: new Map(keys) });
		return name;
	}

	/** Writes the definitions. A dictionary that extends another inherits from it, and so follows it. */
	write(): string {
		const texts = new Map<Dictionary, string>();
		const add = (dictionary: Dictionary) => {
			const base = findBase(dictionary, this.#dictionaries);
			if (base !== undefined) add(base);
			texts.set(dictionary, writeTypedDict(dictionary, base));
		};
		for (const dictionary of this.#dictionaries) add(dictionary);
		return [...texts.values()].join("\n\n\n");
	}
}

/** The class syntax does not allow keywords as keys. The functional syntax does, but cannot inherit. */
function hasKeyword({ keys }: Dictionary): boolean {
	return keys.keys().some((key) => KEYWORDS.has(key));
}

/** Returns the largest other dictionary whose keys and types this one has too. */
function findBase(dictionary: Dictionary, all: readonly Dictionary[]): Dictionary | undefined {
	if (hasKeyword(dictionary)) return undefined;
	return all
		.filter(({ keys }) => keys.size >= FEWEST_INHERITED_KEYS && keys.size < dictionary.keys.size)
		.toSorted((a, b) => b.keys.size - a.keys.size)
		.find(({ keys }) => keys.entries().every(([key, type]) => dictionary.keys.get(key) === type));
}

function writeTypedDict(dictionary: Dictionary, base: Dictionary | undefined): string {
	const { name } = dictionary;
	const keys = [...dictionary.keys].filter(([key]) => !base?.keys.has(key));
	if (hasKeyword(dictionary))
		return `${name} = TypedDict("${name}", {\n${keys.map(([key, type]) => `    "${key}": ${literal(type)},\n`).join("")}})`;
	const lines = keys.map(([key, type]) => `    ${key}: ${type}`);
	return `class ${name}(${base?.name ?? "TypedDict"}):\n${lines.length === 0 ? "    pass" : lines.join("\n")}`;
}

function literal(value: unknown): string {
	return typeof value === "boolean" ? capitalized(`${value}`) : JSON.stringify(value);
}

function keyOf({ type, properties, required }: JsonSchema): string {
	return JSON.stringify([type, properties, required]);
}

interface PythonMethod {
	/** The definition in the method's class. */
	readonly text: string;
	/** A call with the required parameters, and the type of its result. */
	readonly call: string;
}

function buildMethod(
	{ name, summary, params, result, roles, errors = [] }: Method,
	types: PythonTypes,
): PythonMethod {
	const [area, short = ""] = name.split(".");
	const path = name.split(".").map(capitalized).join("");
	const { properties = {}, required = [] } = jsonSchema(params, "input");
	const given = Object.entries(properties).map(([property, schema]) => {
		const type = types.of(schema, `${path}${capitalized(property)}`);
		return { property, type, isRequired: required.includes(property) };
	});
	given.sort((a, b) => Number(b.isRequired) - Number(a.isRequired));
	const signature = given.map(({ property, type, isRequired }) =>
		isRequired ? `${nameOf(property)}: ${type}` : `${nameOf(property)}: ${type} | None = None`,
	);
	const answer = types.of(jsonSchema(result, "output"), `${path}Result`);
	const about = [
		`        """${summary}.`,
		"",
		`        Roles: ${["admin", ...roles].join(", ")}.`,
		...(errors.length === 0 ? [] : [`        Errors: ${errors.join(", ")}.`]),
		'        """',
	];
	const values = given.map(({ property }) => `"${property}": ${nameOf(property)}`);
	const text = [
		`    def ${nameOf(short)}(self${signature.length === 0 ? "" : ", *, "}${signature.join(", ")}) -> ${answer}:`,
		...about,
		`        return self._call("${name}", {${values.join(", ")}})`,
	].join("\n");
	const passed = given
		.filter(({ isRequired }) => isRequired)
		.map(({ property }) => `${nameOf(property)}=...`);
	return { text, call: `node.${area}.${nameOf(short)}(${passed.join(", ")}) -> ${answer}` };
}

const groupByArea = () => Map.groupBy(methods.values(), ({ name }) => name.slice(0, name.indexOf(".")));

/** Returns each method's call for the reference, such as `node.job.show(job=...) -> JobDetail`, by its name. */
export function formatPythonCalls(): Map<string, string> {
	// A type is named after its first use, so the order must be that of the generated file.
	const types = new PythonTypes();
	const ordered = [...groupByArea().values()].flat();
	return new Map(ordered.map((method) => [method.name, buildMethod(method, types).call]));
}

/** The text of {@link PYTHON_METHODS}. */
export function pythonMethods(): string {
	const types = new PythonTypes();
	const groups = [...groupByArea()].map(([area, of]) => ({
		area,
		text: `class ${capitalized(area)}Methods(Group):\n${of.map((method) => buildMethod(method, types).text).join("\n\n")}`,
	}));
	const attributes = groups.map(({ area }) => `        self.${area} = ${capitalized(area)}Methods(call)`);
	return `"""The admin RPC's methods. Made by \`npm run docs\` from the node's own registry; not to be edited."""

# ruff: noqa: E501
from __future__ import annotations

from typing import Any, Callable, List, Literal, NotRequired, TypedDict


class Group:
    """Methods of one area. What is None is left out of a call."""

    def __init__(self, call: Callable[..., Any]) -> None:
        self._send = call

    def _call(self, method: str, parameters: dict[str, Any]) -> Any:
        return self._send(method, **{name: value for name, value in parameters.items() if value is not None})


${types.write()}


${groups.map(({ text }) => text).join("\n\n\n")}


class Methods:
    """All methods, by area."""

    def __init__(self, call: Callable[..., Any]) -> None:
${attributes.join("\n")}
`;
}
