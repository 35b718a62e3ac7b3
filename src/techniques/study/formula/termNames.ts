/** Reads the expression that names a term, for its label in tables and figures. */
import { hasCode } from "#crypto/error.ts";
import type { StudySetting } from "../contract/table.ts";
import { findColumn } from "./columns.ts";
import { parseExpression } from "./parse.ts";
import { FACTOR_FUNCTIONS } from "./spellings.ts";
import { isCall, type Syntax, textOf } from "./syntax.ts";
import { variableOf } from "./variables.ts";

export const LOGICAL_LEVELS = ["FALSE", "TRUE"];

/** Returns undefined for a name, and for a text that is not an expression. */
export function parseTerm(text: string): Syntax | undefined {
	const node = unlessInvalid(() => parseExpression(text, "expression"));
	return node?.kind === "name" ? undefined : node;
}

/** Returns one spelling for all ways to write an expression, with or without spaces and `I()`. */
export function spellTerm(text: string): string | undefined {
	const node = parseTerm(text);
	if (node === undefined) return undefined;
	const inner = isCall(node, "I") ? findSoleArgument(node) : undefined;
	return textOf(inner === undefined || inner.kind === "name" ? node : inner);
}

/** Returns the column of a term such as `factor(grade)`, which has that column's values as its levels. */
export function findFactorColumn(text: string, setting: StudySetting): string | undefined {
	const node = parseTerm(text);
	const inner = node && isCall(node, ...FACTOR_FUNCTIONS) ? findSoleArgument(node) : undefined;
	return inner?.kind === "name" ? findColumn(setting, inner.name)?.name : undefined;
}

/** Whether a term is true or false, such as `I(age >= 50)`. */
export function isCondition(text: string, setting: StudySetting): boolean {
	const node = parseTerm(text);
	const variable = node && unlessInvalid(() => variableOf(node, setting));
	if (variable === undefined || !("levels" in variable) || variable.column !== undefined) return false;
	return variable.levels.join() === LOGICAL_LEVELS.join();
}

function findSoleArgument(node: Syntax): Syntax | undefined {
	return node.kind === "call" && node.args.length === 1 ? node.args[0]!.value : undefined;
}

/** Returns undefined in place of the error `job.invalid`. */
export function unlessInvalid<Value>(compute: () => Value): Value | undefined {
	try {
		return compute();
	} catch (error) {
		if (hasCode(error, "job.invalid")) return undefined;
		throw error;
	}
}
