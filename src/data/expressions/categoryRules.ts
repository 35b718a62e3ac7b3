/**
 * Compares and merges categories. A source reports every value outside a column's public list as -1, so its
 * text is lost. A comparison is accepted only if its answer is the same whatever that text was.
 */
import { describeMisspelling } from "../../yaml/nearest.ts";
import { categoryIndex } from "../features/categories.ts";
import { categoryLookup } from "../features/cellCodes.ts";
import { shortList } from "../shortList.ts";
import type { CategoryType } from "./expression.ts";
import { invalid } from "./limits.ts";
import { excerpt, literalNumber, type Operand, type Typed } from "./operands.ts";
import type { StepList, Term } from "./stepList.ts";
import { CHOICES_SHOWN, quotedText } from "./syntax.ts";

export type Category = Operand & { readonly type: CategoryType };

const UNLISTED = -1;

/** Lookups in a type's lists, built once for all the comparisons with it. */
const lookups = new WeakMap<
	CategoryType,
	{ indexOf: (text: string) => number | undefined; ambiguous: Set<string> }
>();

export function isCategory(operand: Operand): operand is Category {
	return operand.type.kind === "category";
}

/** Returns the text of a literal that names a category. `stage = 2` means `stage = '2'`. */
export function literalText({ node }: Operand): string | undefined {
	return node.kind === "text" ? node.value : literalNumber(node)?.toString();
}

/**
 * Returns the code of a text in a category's list, matched as cells are.
 * @throws AlthingError `expression.invalid` if it is not listed, or if an unlisted value may equal it
 */
function listedCode({ type, node }: Category, text: string, position: number): number {
	const { indexOf, ambiguous } = lookups.getOrInsertComputed(type, () => ({
		indexOf: categoryLookup(type),
		ambiguous: new Set(type.ambiguous),
	}));
	const code = indexOf(text);
	if (code === undefined)
		throw invalid(
			position,
			`${quotedText(text)} is not in the list of ${excerpt(node)}. ${choices(text, type)}`,
			describeMisspelling(text, type.values),
		);
	if (ambiguous.has(type.values[code]!))
		throw invalid(
			position,
			`it is unknown whether an unlisted value of ${excerpt(node)} equals ${quotedText(text)}. Test the original columns instead, for example with \`is null\`.`,
		);
	return code;
}

function choices(text: string, { values }: CategoryType): string {
	if (values.length === 0)
		return "The schema lists no values for this column, so it can only be tested with `is null`.";
	if (text === "other")
		return `To exclude the unlisted values that a study calls "other", test for the values to keep, with a list such as \`in (${values.slice(0, 2).map(quotedText).join(", ")})\`.`;
	const { meant } = describeMisspelling(text, values).misspelling;
	if (meant !== undefined) return `Did you mean ${quotedText(meant)}?`;
	return `Use one of ${shortList(values.map(quotedText), CHOICES_SHOWN)}.`;
}

/** Tests whether a category is one of some literals, in one step. */
export function isAmong(steps: StepList, category: Category, literals: readonly Operand[]): Term {
	const codes = new Set(literals.map((item) => listedCode(category, literalText(item)!, item.node.position)));
	return steps.lookup(category.term, [0, ...category.type.values.map((_, code) => Number(codes.has(code)))]);
}

/** Tests two categories for equality. At most one may have unlisted values, and it must list the other's. */
export function sameCategory(steps: StepList, a: Category, b: Category): Term {
	const [left, right] = b.type.complete ? [a, b] : [b, a];
	if (!right.type.complete)
		throw invalid(
			b.node.position,
			`it is unknown whether ${excerpt(a.node)} equals ${excerpt(b.node)} if both are outside their lists. Compare each with listed values instead.`,
		);
	steps.countListed(left.type.values.length);
	const exact = new Map(left.type.values.map((value, code) => [value, code]));
	const codes = right.type.values.map((value) =>
		left.type.complete ? (exact.get(value) ?? UNLISTED) : listedCode(left, value, right.node.position),
	);
	return steps.apply("equal", left.term, steps.lookup(right.term, [null, ...codes]));
}

/**
 * Recodes the branches of a `case` or `coalesce` to one list: the columns' values, then the texts that match
 * none of them. An unlisted value stays unlisted, even if its text is one that another branch adds.
 * @param branches categories and nulls
 */
export function mergedCategories(
	steps: StepList,
	branches: readonly Operand[],
): { type: Typed["type"]; terms: Term[] } {
	const hashed = branches.filter(isCategory).find(({ type }) => type.hashed);
	if (hashed !== undefined)
		throw invalid(
			hashed.node.position,
			`${excerpt(hashed.node)} is hashed, so its values cannot be mixed with texts. Compare it with \`=\` or \`in\`.`,
		);
	const types = [...new Set(branches.filter(isCategory).map(({ type }) => type))];
	for (const type of types) steps.countListed(type.values.length);
	const open = types.filter((type) => !type.complete);
	const listed = [...new Set(open.flatMap((type) => type.values))];
	const indexOf = categoryIndex(listed);
	const codes = new Map(listed.map((value, code) => [value, code]));
	const codeOf = (value: string): number => {
		const known = codes.get(value) ?? indexOf(value);
		return known === UNLISTED ? codes.set(value, codes.size).size - 1 : known;
	};
	const tables = new Map(types.map((type) => [type, type.values.map(codeOf)]));
	const terms = branches.map((branch) =>
		isCategory(branch) ? recoded(steps, branch.term, tables.get(branch.type)!) : branch.term,
	);
	return { type: mergedType([...codes.keys()], open), terms };
}

function recoded(steps: StepList, term: Term, codes: readonly number[]): Term {
	if (typeof term === "number") return codes[term]!;
	return codes.every((code, old) => code === old) ? term : steps.lookup(term, [UNLISTED, ...codes]);
}

function mergedType(values: readonly string[], open: readonly CategoryType[]): CategoryType {
	if (open.length === 0) return { kind: "category", values, complete: true };
	const decided = open.map((type) => new Set(type.values).difference(new Set(type.ambiguous)));
	const ambiguous = values.filter((value) => !decided.every((list) => list.has(value)));
	return { kind: "category", values, ...(ambiguous.length === 0 ? {} : { ambiguous }) };
}
