/**
 * Generates R functions and an R manual page for the admin RPC from its method registry. `npm run docs`
 * writes both files, and test/scripts/docs.test.ts fails when either is out of date.
 */
import { z } from "zod";
import { methods } from "../node/rpc/methods/index.ts";
import type { Method } from "../node/rpc/registry.ts";

export const R_METHODS = "sdk/r/R/methods.R";
export const R_MANUAL = "sdk/r/man/althing_methods.Rd";

/** The subset of JSON Schema that zod emits for parameters. */
interface JsonSchema {
	readonly type?: string;
	readonly const?: unknown;
	readonly enum?: readonly unknown[];
	readonly items?: JsonSchema;
	readonly properties?: Readonly<Record<string, JsonSchema>>;
	readonly required?: readonly string[];
	readonly anyOf?: readonly JsonSchema[];
	readonly oneOf?: readonly JsonSchema[];
}

interface Parameter {
	readonly name: string;
	readonly schema: JsonSchema;
	readonly isRequired: boolean;
}

const RESERVED = new Set(["if", "else", "repeat", "while", "function", "for", "next", "break", "in"]);

function nameOf(name: string): string {
	return RESERVED.has(name) ? `\`${name}\`` : name;
}

/** Required ones first. */
function parametersOf({ params }: Method): Parameter[] {
	const { properties = {}, required = [] } = z.toJSONSchema(params, {
		io: "input",
		target: "draft-2020-12",
	}) as JsonSchema;
	const given = Object.entries(properties).map(([name, schema]) => {
		return { name, schema, isRequired: required.includes(name) };
	});
	return given.sort((a, b) => Number(b.isRequired) - Number(a.isRequired));
}

function signature(method: Method): string {
	const given = parametersOf(method).map(({ name, isRequired }) =>
		isRequired ? nameOf(name) : `${nameOf(name)} = NULL`,
	);
	return `(${given.join(", ")})`;
}

/**
 * R does not distinguish scalars from vectors, so values that are JSON arrays or objects must be marked
 * explicitly.
 */
function sent({ name, schema }: Parameter): string {
	const value = nameOf(name);
	if (schema.type === "array") return `${value} = as_array(${value})`;
	return schema.type === "object" ? `${value} = as_object(${value})` : `${value} = ${value}`;
}

function functionText(method: Method): string {
	const [, short = ""] = method.name.split(".");
	const call = `call("${method.name}", list(${parametersOf(method).map(sent).join(", ")}))`;
	return `      ${nameOf(short)} = function${signature(method)} ${call}`;
}

/** Returns a call with the required parameters for the reference, such as `node$job$show(job)`. */
export function formatRCall(method: Method): string {
	const required = parametersOf(method).filter(({ isRequired }) => isRequired);
	return `node$${method.name.split(".").map(nameOf).join("$")}(${required.map(({ name }) => nameOf(name)).join(", ")})`;
}

function byArea(): readonly (readonly [string, readonly Method[]])[] {
	return [...Map.groupBy(methods.values(), ({ name }) => name.slice(0, name.indexOf(".")))];
}

/** The text of {@link R_METHODS}. */
export function rMethods(): string {
	const areas = byArea().map(
		([area, of]) => `    ${area} = list(\n${of.map(functionText).join(",\n")}\n    )`,
	);
	return `# The admin RPC's methods. Made by \`npm run docs\` from the node's own registry; not to be edited.

# Functions by area; \`call\` takes a method's name and its parameters.
methods_of <- function(call) {
  list(
${areas.join(",\n")}
  )
}
`;
}

function typeOf(schema: JsonSchema): string {
	const choices = schema.anyOf ?? schema.oneOf;
	if (choices !== undefined) return [...new Set(choices.map(typeOf))].join(" or ");
	if (schema.enum !== undefined || "const" in schema)
		return (schema.enum ?? [schema.const]).map((one) => JSON.stringify(one)).join(", ");
	if (schema.type === "array") return `several: ${typeOf(schema.items ?? {})}`;
	const names: Record<string, string> = {
		string: "text",
		integer: "whole number",
		number: "number",
		boolean: "TRUE or FALSE",
		object: "named list",
	};
	return names[schema.type ?? ""] ?? "any value";
}

/** Escapes text for R's manual pages. */
function escaped(text: string): string {
	return text.replaceAll(/([\\%{}])/g, "\\$1");
}

function manualEntry(method: Method): string {
	const { name, summary, roles, errors = [] } = method;
	const given = parametersOf(method).map((one) => `\\code{${one.name}}: ${escaped(typeOf(one.schema))}.`);
	const about = [
		`${escaped(summary)}.`,
		...given,
		`Roles: ${["admin", ...roles].join(", ")}.`,
		...(errors.length === 0 ? [] : [`Errors: ${errors.map((code) => `\\code{${code}}`).join(", ")}.`]),
	];
	const call = `node$${name.replace(".", "$")}${signature(method)}`;
	return `  \\item{\\code{${escaped(call)}}}{${about.join("\n    ")}}`;
}

/** The text of {@link R_MANUAL}. */
export function rManual(): string {
	const sections = byArea().map(
		([area, of]) => `\\section{${area}}{
\\describe{
${of.map(manualEntry).join("\n")}
}}`,
	);
	return `% Made by \`npm run docs\` from the node's own registry; not to be edited.
\\name{althing_methods}
\\alias{althing_methods}
\\title{Methods of a node}
\\description{
All methods of the admin RPC, as functions of what \\code{\\link{althing_connect}} returns. Answers are lists;
\\code{\\link[=as.data.frame.althing_answer]{as.data.frame}} takes those that have rows. What the node refuses is an
error of the class that is named here.
}
${sections.join("\n")}
\\seealso{\\code{\\link{althing_connect}}, \\code{\\link{althing_events}}, \\code{\\link{althing_follow}}}
`;
}
