/**
 * Finds the paths in a call's parameters, so that a dashboard session can be limited to the allowed folders. A parameter
 * is a path if its schema asks for a leading slash. A new method is therefore covered without a declaration.
 */
import { z } from "zod";
import type { Method } from "./registry.ts";

type JsonSchema = z.core.JSONSchema.JSONSchema;

const PATH_PATTERN = /^\^(?:\(\?:)?\\?\//;
/** Stands for every item of an array. */
const EACH_ITEM = "*";

const keysByMethod = new WeakMap<object, string[][]>();

/** Returns the keys of each of a method's path parameters, such as `["file", "path"]`. */
export function findPathKeys(method: Pick<Method, "params">): string[][] {
	return keysByMethod.getOrInsertComputed(method, () =>
		findInSchema(z.toJSONSchema(method.params, { io: "input", unrepresentable: "any" })),
	);
}

/** Returns the paths and addresses in validated parameters. */
export function listNamedPaths(method: Pick<Method, "params">, params: unknown): string[] {
	return findPathKeys(method).flatMap((keys) => listValues(params, keys));
}

function findInSchema(schema: JsonSchema | boolean): string[][] {
	if (typeof schema === "boolean") return [];
	const { pattern = "", properties = {}, items = [], anyOf = [], oneOf = [], allOf = [] } = schema;
	if (PATH_PATTERN.test(pattern)) return [[]];

	const children = [
		...Object.entries(properties),
		...[items].flat().map((item) => [EACH_ITEM, item] as const),
	];
	return [
		...children.flatMap(([key, child]) => findInSchema(child).map((keys) => [key, ...keys])),
		...[...anyOf, ...oneOf, ...allOf].flatMap(findInSchema),
	];
}

function listValues(value: unknown, [key, ...rest]: readonly string[]): string[] {
	if (key === undefined) return typeof value === "string" ? [value] : [];
	if (typeof value !== "object" || value === null) return [];
	const children = key === EACH_ITEM ? Object.values(value) : [Reflect.get(value, key)];
	return children.flatMap((child) => listValues(child, rest));
}
