/** The forms that a zod schema accepts at a given position in a document. */
import type { z } from "zod";

export type Schema = z.core.$ZodType;
/** A schema that wraps no other: an object, a list, a string and so on. */
export type Form = z.core.$ZodTypes["_zod"]["def"];

/**
 * Unwraps defaults, pipes and unions.
 * @param tagOf returns the value of a discriminator key, given the allowed values, to select a member of a
 *   discriminated union
 */
export function formsOf(
	schema: Schema,
	tagOf: (key: string, allowed: readonly string[]) => unknown = () => undefined,
): Form[] {
	const form = unwrapped(schema);
	if (form.type !== "union") return [form];
	const options = form.options.flatMap((option) => formsOf(option, tagOf));
	return "discriminator" in form ? tagged(options, form.discriminator as string, tagOf) : options;
}

/** Unwraps defaults and pipes, but not unions. */
export function unwrapped(schema: Schema): Form {
	const form = (schema as z.core.$ZodTypes)._zod.def;
	if ("innerType" in form) return unwrapped(form.innerType);
	if (form.type === "lazy") return unwrapped(form.getter());
	// `z.preprocess` starts with a transform, which accepts anything.
	if (form.type === "pipe") return unwrapped(form.in._zod.def.type === "transform" ? form.out : form.in);
	return form;
}

function tagged(
	options: Form[],
	key: string,
	tagOf: (key: string, allowed: readonly string[]) => unknown,
): Form[] {
	const tagsOf = (forms: readonly Form[]) =>
		keywordsOf(schemasUnder(forms, key).flatMap((one) => formsOf(one)));
	const tag = tagOf(key, tagsOf(options));
	const chosen = options.filter((option) => tagsOf([option]).includes(tag as string));
	return chosen.length > 0 ? chosen : options;
}

/** The schemas of the value under a mapping's key, or at a list's index. */
export function schemasUnder(forms: readonly Form[], step: string | number): Schema[] {
	return forms.flatMap((form) => {
		if (typeof step === "number") {
			if (form.type === "array") return [form.element];
			return form.type === "tuple" ? (form.items[step] ?? form.rest ?? []) : [];
		}
		if (form.type === "record") return [form.valueType];
		return form.type === "object" && Object.hasOwn(form.shape, step) ? [form.shape[step]!] : [];
	});
}

/** The keys that a mapping may have; none where its keys are names that users choose. */
export function keysOf(forms: readonly Form[]): string[] {
	if (forms.some(({ type }) => type === "record")) return [];
	return [...new Set(forms.flatMap((form) => (form.type === "object" ? Object.keys(form.shape) : [])))];
}

/** The texts of enums and literals. */
export function keywordsOf(forms: readonly Form[]): string[] {
	const values = forms.flatMap(listedValuesOf).filter((value) => typeof value === "string");
	return [...new Set(values)];
}

/** Whether any form accepts values of a type, such as any number or only the literal 2. */
export function accepts(forms: readonly Form[], type: "number" | "boolean"): boolean {
	return forms.some(
		(form) => form.type === type || listedValuesOf(form).some((value) => typeof value === type),
	);
}

/** The values of an enum or a literal. */
export function listedValuesOf(form: Form): readonly unknown[] {
	if (form.type === "enum") return Object.values(form.entries);
	return form.type === "literal" ? form.values : [];
}

/** Whether a value that is not validated yet is a mapping. */
export function isMapping(value: unknown): value is Readonly<Record<string, unknown>> {
	return typeof value === "object" && value !== null && !Array.isArray(value);
}
