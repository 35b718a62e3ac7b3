/** The syntax tree of an R formula, its text as R prints it, and the error that points into it. */
import { AlthingError, hasCode } from "#crypto/error.ts";

export interface Place {
	/** The key of the job that holds the text. */
	readonly key: "formula" | "offset" | "outcome" | "expression";
	/** Counts code points from 1. */
	readonly position: number;
}

export interface Argument {
	readonly name?: string;
	readonly value: Syntax;
}

export type Syntax = Place &
	(
		| { readonly kind: "number"; readonly value: number }
		| { readonly kind: "logical"; readonly value: boolean }
		| { readonly kind: "text"; readonly value: string }
		| { readonly kind: "name"; readonly name: string }
		| { readonly kind: "dot" }
		| { readonly kind: "group"; readonly operand: Syntax }
		| { readonly kind: "unary"; readonly operator: string; readonly operand: Syntax }
		| { readonly kind: "binary"; readonly operator: string; readonly left: Syntax; readonly right: Syntax }
		| { readonly kind: "call"; readonly name: string; readonly args: readonly Argument[] }
	);

export type SyntaxOf<Kind extends Syntax["kind"]> = Extract<Syntax, { kind: Kind }>;

const PLAIN_NAME = /^(?:\p{L}|\.(?!\d))[\p{L}\p{M}\p{N}._]*$/u;
const RESERVED = /^(?:if|else|repeat|while|function|for|in|next|break|TRUE|FALSE|NULL|Inf|NaN|NA|\.)$/;
const FLAGS = ["right", "include.lowest", "raw"];
const UNSPACED = ["/", "^", ":"];

export function invalid({ key, position }: Place, problem: string, facts: object = {}): AlthingError {
	return new AlthingError("job.invalid", `At character ${position} of the ${key}: ${problem}`, {
		...facts,
		position,
	});
}

/** Adds the place to a refusal by code that knows nothing of formulas. */
export function located<Result>(place: Place, action: () => Result): Result {
	try {
		return action();
	} catch (error) {
		throw hasCode(error, "job.invalid") ? invalid(place, error.message, error.facts) : error;
	}
}

export function isCall<Name extends string>(
	node: Syntax,
	...names: Name[]
): node is SyntaxOf<"call"> & { name: Name } {
	return node.kind === "call" && names.includes(node.name as Name);
}

/**
 * Matches a call's arguments to the parameters, by name and then by position. All are required.
 * @param usage the sentence that says what to write instead
 */
export function argumentsOf(call: SyntaxOf<"call">, parameters: readonly string[], usage: string): Syntax[] {
	return matchArguments(call, parameters, parameters.length, usage) as Syntax[];
}

/**
 * Matches a call's arguments as {@link argumentsOf} does, but only the first parameters are required.
 * @param usage the sentence that says what to write instead
 */
export function matchArguments(
	call: SyntaxOf<"call">,
	parameters: readonly string[],
	required: number,
	usage: string,
): (Syntax | undefined)[] {
	const unnamed = call.args.filter(({ name }) => name === undefined);
	const matched = parameters.map((name) => call.args.find((one) => one.name === name) ?? unnamed.shift());
	if (matched.filter(Boolean).length !== call.args.length || matched.slice(0, required).includes(undefined))
		throw invalid(call, `${call.name}() does not take these arguments. ${usage}`);
	return matched.map((one) => one?.value);
}

export function isMissing(node: Syntax): boolean {
	return node.kind === "number" && Number.isNaN(node.value);
}

/** Returns every name in a tree, other than those of functions and parameters. */
export function namesIn(node: Syntax): SyntaxOf<"name">[] {
	if (node.kind === "name") return [node];
	if (node.kind === "group" || node.kind === "unary") return namesIn(node.operand);
	if (node.kind === "binary") return [...namesIn(node.left), ...namesIn(node.right)];
	if (node.kind !== "call") return [];
	// R's T and F can stand for the flags of cut() and poly().
	return node.args.flatMap(({ name = "", value }) => (FLAGS.includes(name) ? [] : namesIn(value)));
}

/** Returns what R's `deparse` does. It identifies a variable, and names its coefficients. */
export function textOf(node: Syntax): string {
	switch (node.kind) {
		case "number":
			return numberText(node.value);
		case "logical":
			return node.value ? "TRUE" : "FALSE";
		case "text":
			return JSON.stringify(node.value);
		case "name":
			return quotedName(node.name);
		case "dot":
			return ".";
		case "group":
			return `(${textOf(node.operand)})`;
		case "unary":
			return node.operator + textOf(node.operand);
		case "binary": {
			const space = UNSPACED.includes(node.operator) ? "" : " ";
			return [textOf(node.left), node.operator, textOf(node.right)].join(space);
		}
		case "call":
			return `${node.name}(${node.args.map(argumentText).join(", ")})`;
	}
}

/** Returns a column's name as a formula must spell it. */
export function quotedName(name: string): string {
	return PLAIN_NAME.test(name) && !RESERVED.test(name) ? name : `\`${name.replace(/[`\\]/g, "\\$&")}\``;
}

function argumentText({ name, value }: Argument): string {
	return name === undefined ? textOf(value) : `${quotedName(name)} = ${textOf(value)}`;
}

/** R prints 15 digits, in scientific notation if that is shorter. */
function numberText(value: number): string {
	if (!Number.isFinite(value)) return Number.isNaN(value) ? "NA" : "Inf";
	const rounded = Number(value.toPrecision(15));
	const scientific = rounded.toExponential().replace(/(?<=e[+-])\d$/, "0$&");
	const fixed = String(rounded);
	return fixed.includes("e") || scientific.length < fixed.length ? scientific : fixed;
}
