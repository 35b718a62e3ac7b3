/**
 * Reads the types of the RPC's parameters and results. The structure comes from the schemas that validate a call. The
 * compiler adds what these lack at run time: the fields' docstrings, and the names that the package exports.
 */
import { type Checker, SymbolFlags, type Type, type Symbol as TypeSymbol } from "typescript/sync";
import { z } from "zod";
import { predictions } from "#node/api/jobs/models.ts";
import { methods } from "#node/rpc/methods/index.ts";
import type { Method } from "#node/rpc/registry.ts";
import { docText, readSources, type Sources } from "../compiler.ts";
import { code, sentence } from "../format.ts";
import type { JsonSchema } from "../keys.ts";

export type ValueType =
	| { readonly kind: "plain"; readonly text: string }
	| { readonly kind: "array" | "map" | "tuple" | "union"; readonly members: readonly ValueType[] }
	| ObjectType;

/** Objects with equal fields are the same instance, and so are equal fields. */
export interface ObjectType {
	readonly kind: "object";
	readonly fields: readonly Field[];
}

export interface Field {
	readonly name: string;
	readonly isOptional: boolean;
	readonly type: ValueType;
	readonly description: string;
}

/** A type that the JavaScript package exports. */
export interface NamedType {
	readonly name: string;
	readonly description: string;
}

export interface TypedMethod {
	readonly method: Method;
	readonly params: ValueType;
	readonly result: ValueType;
}

export interface RpcTypes {
	readonly methods: readonly TypedMethod[];
	readonly names: ReadonlyMap<ObjectType, NamedType>;
}

class TypeReader {
	readonly names = new Map<ObjectType, NamedType>();
	readonly #checker: Checker;
	/** The exported types by their IDs. */
	readonly #exported: ReadonlyMap<number, TypeSymbol>;
	readonly #instances = new Map<string, unknown>();

	constructor({ checker, listExports }: Sources) {
		const types = listExports("node/index.ts").filter(({ flags }) => flags & SymbolFlags.Type);
		this.#checker = checker;
		this.#exported = new Map(types.map((symbol) => [checker.getDeclaredTypeOfSymbol(symbol).id, symbol]));
	}

	/** Returns the type of a property. */
	select(type: Type, name: string): Type {
		return this.#checker.getTypeOfSymbol(this.#checker.getPropertyOfType(type, name)!)!;
	}

	/** @param declared the compiler's types for the same value */
	read(schema: JsonSchema, declared: readonly Type[]): ValueType {
		const { properties, prefixItems, items, additionalProperties: values } = schema;
		const readAll = (schemas: readonly JsonSchema[]) => schemas.map((one) => this.read(one, declared));
		const variants = schema.anyOf ?? schema.oneOf;
		if (variants !== undefined) return { kind: "union", members: readAll(variants) };
		if (prefixItems !== undefined) return { kind: "tuple", members: readAll(prefixItems) };
		if (items) return { kind: "array", members: readAll([items]) };
		if (properties !== undefined) return this.#readObject(schema, properties, declared);
		if (typeof values === "object" && Object.keys(values).length > 0)
			return { kind: "map", members: readAll([values]) };
		return { kind: "plain", text: describePlainType(schema) };
	}

	#readObject(
		{ required = [] }: JsonSchema,
		properties: NonNullable<JsonSchema["properties"]>,
		declared: readonly Type[],
	): ObjectType {
		const checker = this.#checker;
		const keys = Object.keys(properties).sort().join();
		const matches = declared
			.flatMap((type) => this.#findObjects(type))
			.map((type) => ({ type, symbols: checker.getPropertiesOfType(type) }))
			.filter(
				({ symbols }) =>
					symbols
						.map(({ name }) => name)
						.sort()
						.join() === keys,
			);

		const fields = Object.entries(properties).map(([name, schema]) => {
			const symbols = matches.flatMap((match) => match.symbols).filter((symbol) => symbol.name === name);
			const types = symbols.flatMap((symbol) => checker.getTypeOfSymbol(symbol) ?? []);
			const texts = [...symbols.map((symbol) => this.#readDocstring(symbol)), ...listDescriptions(schema)];
			return this.#share({
				name,
				isOptional: !required.includes(name),
				type: this.read(schema, types),
				description: [...new Set(texts.filter((text) => text !== "").map(sentence))].join(" "),
			});
		});
		const object = this.#share({ kind: "object" as const, fields });

		const [symbol] = matches.flatMap(({ type }) => this.#exported.get(type.id) ?? []);
		if (symbol !== undefined && ![...this.names.values()].some(({ name }) => name === symbol.name))
			this.names.set(object, { name: symbol.name, description: this.#readDocstring(symbol) });
		return object;
	}

	/** Returns the objects in a type, looking through unions, arrays and maps. */
	#findObjects(type: Type): Type[] {
		const checker = this.#checker;
		const findIn = (types: readonly Type[]) => types.flatMap((one) => this.#findObjects(one));
		if (type.isUnionType()) return findIn(type.getTypes());
		if (!type.isObjectType() && !type.isIntersectionType()) return [];
		if (type.isTypeReference() && checker.isArrayLikeType(type))
			return findIn(checker.getTypeArguments(type));
		return [type, ...findIn(checker.getIndexInfosOfType(type).map(({ valueType }) => valueType))];
	}

	#readDocstring(symbol: TypeSymbol): string {
		return docText(symbol.getDocumentationComment(this.#checker));
	}

	/** Returns the first value that was equal to this one. */
	#share<Value>(value: Value): Value {
		const key = JSON.stringify(value);
		if (!this.#instances.has(key)) this.#instances.set(key, value);
		return this.#instances.get(key) as Value;
	}
}

/** A description that was given before `nullable()` or `array()` is attached to a variant or to the items. */
function listDescriptions({ description, anyOf = [], items, default: fallback }: JsonSchema): string[] {
	const inner = [...anyOf, items || {}].flatMap((one) => one.description ?? []);
	return [
		...(description === undefined ? inner : [description]),
		...(fallback === undefined ? [] : [`Default: ${code(JSON.stringify(fallback))}`]),
	];
}

function describePlainType(schema: JsonSchema): string {
	const values = "const" in schema ? [schema.const] : schema.enum;
	if (values !== undefined) return values.map((value) => code(JSON.stringify(value))).join(", ");
	if (schema.format === "date-time") return "time";
	if (schema.type === "object") return "any object";
	return [schema.type ?? "any value"].flat().join(" or ");
}

/** @throws Error if the project at `root` does not load */
export function readRpcTypes(root: string): RpcTypes {
	return readSources(root, (sources) => {
		const { checker, listExports } = sources;
		const reader = new TypeReader(sources);
		const findType = (file: string, name: string) =>
			checker.getDeclaredTypeOfSymbol(listExports(file).find((symbol) => symbol.name === name)!);
		const union = findType("node/rpc/methods/index.ts", "Definition");
		const declarations = new Map(
			(union.isUnionType() ? union.getTypes() : []).map((type) => [
				JSON.parse(checker.typeToString(reader.select(type, "name"))),
				type,
			]),
		);

		const readSide = (method: Method, side: "params" | "result", io: "input" | "output") => {
			const schema = reader.select(declarations.get(method.name)!, side);
			// The exported types of parameters are those of the parsed values, so both forms are needed.
			const declared = ["_input", "_output"].map((form) => reader.select(schema, form));
			return reader.read(z.toJSONSchema(method[side], { io }) as JsonSchema, declared);
		};
		const typed = [...methods.values()].map((method) => ({
			method,
			params: readSide(method, "params", "input"),
			result: readSide(method, "result", "output"),
		}));
		// No method has exactly this exported type, but the result of `model.predict` extends it.
		reader.read(z.toJSONSchema(predictions) as JsonSchema, [findType("node/index.ts", "Predictions")]);
		return { methods: typed, names: reader.names };
	});
}
