/** What one JSON Schema lacks of another, in the part of JSON Schema that the surface is written in. */
export interface Schema {
	readonly type?: string | readonly string[];
	readonly const?: unknown;
	readonly enum?: readonly unknown[];
	readonly pattern?: string;
	readonly properties?: Readonly<Record<string, Schema>>;
	readonly required?: readonly string[];
	readonly additionalProperties?: Schema;
	readonly items?: Schema;
	readonly prefixItems?: readonly Schema[];
	readonly anyOf?: readonly Schema[];
	readonly oneOf?: readonly Schema[];
	readonly [keyword: string]: unknown;
}

/** `input`: a program writes such values. `output`: it reads them. */
export type Direction = "input" | "output";

/** @returns one line for each value that could be written, or part that could be read, and no longer can */
export function schemaLosses(before: Schema, now: Schema, at: string, direction: Direction): string[] {
	if (isAnything(now)) return [];
	if (isAnything(before)) return direction === "input" ? [`${at} no longer takes anything`] : [];
	const old = before.anyOf ?? before.oneOf;
	if (old !== undefined) return old.flatMap((variant) => schemaLosses(variant, now, at, direction));
	const current = now.anyOf ?? now.oneOf;
	if (current !== undefined) return variantLosses(before, current, at, direction);
	return [
		...valueLosses(before, now, direction).map((loss) => `${at} ${loss}`),
		...(direction === "input" ? limitLosses(before, now).map((loss) => `${at} ${loss}`) : []),
		...partLosses(before, now, at, direction),
	];
}

function isAnything(schema: Schema): boolean {
	return Object.keys(schema).length === 0;
}

/** One of the variants must do; of those that are told apart by a constant, the one with the same. */
function variantLosses(
	before: Schema,
	variants: readonly Schema[],
	at: string,
	direction: Direction,
): string[] {
	const kinds = Object.entries(before.properties ?? {}).filter(([, one]) => one.const !== undefined);
	const alike = variants.filter((variant) =>
		kinds.every(([key, one]) => {
			const named = variant.properties?.[key];
			return named === undefined || valuesOf(named)?.includes(one.const);
		}),
	);
	const kind = kinds.map(([key, one]) => `${key}: ${one.const}`).join(", ");
	if (alike.length === 0) return [`${at} no longer has ${kind}`];
	return alike
		.map((variant) => schemaLosses(before, variant, kind === "" ? at : `${at} (${kind})`, direction))
		.reduce((fewest, one) => (one.length < fewest.length ? one : fewest));
}

function valuesOf(schema: Schema): readonly unknown[] | undefined {
	return schema.const === undefined ? schema.enum : [schema.const];
}

function valueLosses(before: Schema, now: Schema, direction: Direction): string[] {
	const [wide, narrow] = direction === "input" ? [now, before] : [before, now];
	const types = [wide.type ?? []].flat();
	const others = [narrow.type ?? []]
		.flat()
		.filter((type) => !types.includes(type) && !(type === "integer" && types.includes("number")));
	// A list of values of several types has no type, and its values are compared below.
	const isListed = direction === "input" && now.type === undefined && now.enum !== undefined;
	if (others.length > 0 && !isListed) return [`was ${before.type} and is ${now.type}`];
	const values = valuesOf(now);
	if (values === undefined) return [];
	const old = valuesOf(before);
	if (old === undefined) return direction === "input" ? [`is only ${values.join(", ")} now`] : [];
	return old.filter((value) => !values.includes(value)).map((value) => `is no longer ${value}`);
}

function limitLosses(before: Schema, now: Schema): string[] {
	const losses = LIMITS.filter(({ keyword, exclusive, sign }) => {
		const [old, current] = [before, now].map(withImpliedLengths).map((schema) => {
			const inclusive = schema[keyword] as number | undefined;
			const beyond = exclusive === undefined ? undefined : (schema[exclusive] as number | undefined);
			// An exclusive limit is a hair tighter than the same one inclusive; for whole numbers it is one.
			const hair = schema.type === "integer" ? 1 : 1e-12;
			return Math.max(
				inclusive === undefined ? -Infinity : sign * inclusive,
				beyond === undefined ? -Infinity : sign * beyond + hair,
			);
		});
		return Number(current) > Number(old);
	}).map(({ keyword }) => `has a tighter ${keyword}`);
	// Nothing tells whether another pattern takes all that the old one did.
	if (now.pattern !== undefined && now.pattern !== before.pattern) losses.push("has another pattern");
	return losses;
}

/** A constant, or a pattern of the form `^[a][b]{0,63}$`, limits a text's length as well. */
function withImpliedLengths(schema: Schema): Schema {
	if (typeof schema.const === "string")
		return { minLength: schema.const.length, maxLength: schema.const.length, ...schema };

	const more = /^\^\[[^\]]+\]\[[^\]]+\]\{0,(\d+)\}\$$/.exec(schema.pattern ?? "")?.[1];
	return more === undefined ? schema : { minLength: 1, maxLength: 1 + Number(more), ...schema };
}

const LIMITS = [
	{ keyword: "minimum", exclusive: "exclusiveMinimum", sign: 1 },
	{ keyword: "maximum", exclusive: "exclusiveMaximum", sign: -1 },
	{ keyword: "minLength", exclusive: undefined, sign: 1 },
	{ keyword: "maxLength", exclusive: undefined, sign: -1 },
	{ keyword: "minItems", exclusive: undefined, sign: 1 },
	{ keyword: "maxItems", exclusive: undefined, sign: -1 },
] as const;

function partLosses(before: Schema, now: Schema, at: string, direction: Direction): string[] {
	const losses: string[] = [];
	const compare = (old: Schema | undefined, current: Schema | undefined, name: string) => {
		if (old === undefined) return;
		if (current === undefined) losses.push(`${name} is gone`);
		else losses.push(...schemaLosses(old, current, name, direction));
	};
	for (const [key, old] of Object.entries(before.properties ?? {})) {
		compare(old, now.properties?.[key] ?? now.additionalProperties, `${at} ${key}`);
	}
	compare(before.additionalProperties, now.additionalProperties, `${at} *`);
	compare(before.items, now.items, `${at}[]`);
	before.prefixItems?.forEach((old, index) => {
		compare(old, now.prefixItems?.[index] ?? now.items, `${at}[${index}]`);
	});
	const [needed, given] = direction === "input" ? [now, before] : [before, now];
	for (const key of needed.required ?? []) {
		if (given.required?.includes(key)) continue;
		// A part that is gone altogether has its line already.
		if (direction === "input") losses.push(`${at} ${key} is required now`);
		else if (now.properties?.[key] !== undefined) losses.push(`${at} ${key} may be missing now`);
	}
	return losses;
}
