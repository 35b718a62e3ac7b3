/** A job file under construction. Its keys and their ranges come from its technique's JSON schema. */
import { z } from "zod";
import type { Technique } from "#src/jobs/technique.ts";
import { ALWAYS, LEFT_OUT, type Mapping, OFTEN, type Place, USUAL, VOCABULARY } from "./vocabulary.ts";

export interface Schema {
	readonly type?: string | readonly string[];
	readonly const?: unknown;
	readonly default?: unknown;
	readonly enum?: readonly unknown[];
	/** Values of `enum` that a new job cannot have. */
	readonly refusedValues?: readonly unknown[];
	readonly anyOf?: readonly Schema[];
	readonly oneOf?: readonly Schema[];
	readonly properties?: Readonly<Record<string, Schema>>;
	readonly required?: readonly string[];
	readonly additionalProperties?: Schema;
	readonly items?: Schema;
	readonly prefixItems?: readonly Schema[];
	readonly minItems?: number;
	readonly maxItems?: number;
	readonly minimum?: number;
	readonly maximum?: number;
	readonly exclusiveMinimum?: number;
	readonly exclusiveMaximum?: number;
}

/** A key that one of the draft's mappings has, or may have. */
export interface Slot {
	readonly parent: Mapping;
	readonly key: string;
	readonly path: string;
	readonly schema: Schema;
	readonly isRequired: boolean;
}

export function jobSchemaOf({ schema, forms = { schema } }: Pick<Technique, "schema" | "forms">): Schema {
	const convert = (form: z.ZodType) =>
		z.toJSONSchema(form, { io: "input", unrepresentable: "any" }) as Schema;
	return { anyOf: Object.values(forms).map(convert) };
}

export function pathTo(path: string, key: string): string {
	return path === "" ? key : `${path}.${key}`;
}

/** Returns a union's alternatives, without those that require a key that is left out. */
export function variantsOf({ anyOf, oneOf }: Schema, path: string): Schema[] | undefined {
	return (anyOf ?? oneOf)?.filter(
		({ required = [] }) => !required.some((key) => LEFT_OUT.test(pathTo(path, key))),
	);
}

export function entryFor(path: string, entries = VOCABULARY) {
	return entries.find(([pattern]) => pattern.test(path));
}

export class Draft {
	readonly job: Mapping = {};
	readonly #setting: Pick<Place, "dice" | "table" | "peers">;
	readonly #slots = new WeakMap<object, Slot[]>();
	readonly #undo: (() => void)[] = [];

	constructor(schema: Schema, setting: Pick<Place, "dice" | "table" | "peers">) {
		this.#setting = setting;
		this.#fill(this.job, this.#pickVariant(schema, ""), "");
		this.keep();
	}

	slots(value: unknown = this.job): Slot[] {
		if (typeof value !== "object" || value === null) return [];
		return [...(this.#slots.get(value) ?? []), ...Object.values(value).flatMap((inner) => this.slots(inner))];
	}

	/** @param isStretched draws a number or a list's length from its whole range, and often at a limit */
	draw(slot: Slot, isStretched = false): void {
		this.set(slot, this.#drawValue(slot, isStretched));
	}

	/** Undefined removes the key. */
	set({ parent, key }: Slot, value: unknown): void {
		const write = (written: unknown) => {
			if (written === undefined) delete parent[key];
			else parent[key] = written;
		};
		const before = parent[key];
		this.#undo.push(() => write(before));
		write(value);
	}

	keep(): void {
		this.#undo.length = 0;
	}

	/** Takes back the changes since {@link keep}. */
	revert(): void {
		for (const undo of this.#undo.splice(0).reverse()) undo();
	}

	#pickVariant(schema: Schema, path: string): Schema {
		const variants = variantsOf(schema, path);
		return variants ? this.#pickVariant(this.#setting.dice.pick(variants), path) : schema;
	}

	#fill(parent: Mapping, { properties = {}, required = [] }: Schema, path: string): Mapping {
		const slots = Object.entries(properties)
			.map(([key, schema]) => ({
				parent,
				key,
				schema,
				path: pathTo(path, key),
				isRequired: required.includes(key),
			}))
			.filter((slot) => !LEFT_OUT.test(slot.path));
		this.#slots.set(parent, slots);

		for (const slot of slots) {
			const isSection = slot.schema.properties !== undefined && slot.schema.default !== undefined;
			const isChosen = OFTEN.test(slot.path) && this.#setting.dice.chance(0.3);
			if (slot.isRequired || isSection || isChosen || ALWAYS.test(slot.path)) this.draw(slot);
		}
		return parent;
	}

	#drawValue(slot: Slot, isStretched: boolean): unknown {
		const { dice } = this.#setting;
		const { path, parent } = slot;
		const schema = this.#pickVariant(slot.schema, path);
		if (schema.const !== undefined) return schema.const;
		if (schema.enum) return dice.pick(schema.enum.filter((value) => !schema.refusedValues?.includes(value)));

		const length = this.#drawLength(schema, isStretched);
		const siblings = this.#slots.get(parent)!.map(({ key }) => key);
		const place = { ...this.#setting, job: this.job, parent, siblings, length };
		const entry = entryFor(path) ?? entryFor(path, isStretched ? [] : USUAL);
		if (entry && !path.endsWith("*")) return entry[1](place);

		const drawInner = (inner: Schema, at = path) =>
			this.#drawValue({ ...slot, schema: inner, path: at }, false);
		const drawNamed = () => [
			entryFor(`${path}.*`)![1](place),
			drawInner(schema.additionalProperties!, `${path}.*`),
		];
		switch (schema.type) {
			case "boolean":
				return dice.chance(0.5);
			case "integer":
			case "number":
				return this.#drawNumber(schema, isStretched);
			case "array":
				return (schema.prefixItems ?? Array<Schema>(length).fill(schema.items!)).map((item) =>
					drawInner(item),
				);
			case "object":
				if (schema.properties) return this.#fill({}, schema, path);
				return Object.fromEntries(Array.from({ length }, drawNamed));
			default:
				throw new Error(`${path} needs an entry in vocabulary.ts`);
		}
	}

	#drawLength({ minItems = 1, maxItems = 64 }: Schema, isStretched: boolean): number {
		const { dice } = this.#setting;
		if (isStretched) return dice.pick([maxItems, Math.round(dice.magnitude(minItems || 1, maxItems))]);
		return Math.min(maxItems, minItems + dice.pick([0, 0, 1, 2]));
	}

	#drawNumber(schema: Schema, isStretched: boolean): number {
		const { dice } = this.#setting;
		const isInteger = schema.type === "integer";
		const gap = isInteger ? 1 : 1e-12;
		const least = Math.max(
			0,
			schema.minimum ?? (schema.exclusiveMinimum ?? 0) + (isInteger ? 1 : dice.pick([gap, 1e-300])),
		);
		const most = schema.maximum ?? (schema.exclusiveMaximum ?? 1e15) - gap;
		const clamp = (value: number) =>
			Math.min(most, Math.max(least, isInteger ? Math.round(value) : Number(value.toPrecision(2))));

		if (isStretched) return dice.pick([least, most, most, clamp(dice.magnitude(least || gap, most))]);
		if (isInteger) return clamp(least + dice.pick([0, 0, 1, 1, 2, 3, 4]));
		return clamp(dice.magnitude(Math.max(least, 0.05), Math.min(most, 4)));
	}
}
