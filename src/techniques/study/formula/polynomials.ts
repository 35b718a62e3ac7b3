/** Compiles `poly()`: the powers of a number, or polynomials in it that are orthogonal on the pooled records. */
import type { Expression, PolynomialTerm } from "../contract/modelTerms.ts";
import type { StudySetting } from "../contract/table.ts";
import { productBounds, sumBounds } from "./intervals.ts";
import { readFlag } from "./literals.ts";
import { type Numeric, numericOf } from "./numbers.ts";
import { parseFormula } from "./parse.ts";
import type { BasisFunction } from "./splineBasis.ts";
import { splineCalls } from "./splines.ts";
import { invalid, matchArguments, type Syntax, type SyntaxOf, textOf } from "./syntax.ts";
import type { Bounds } from "./types.ts";

const MAX_DEGREE = 5;
const USAGE = `Write poly(x, 2) or poly(x, 2, raw = TRUE), with a degree from 1 to ${MAX_DEGREE}.`;

export interface Polynomial {
	readonly call: SyntaxOf<"call">;
	readonly argument: Syntax;
	readonly x: Numeric;
	readonly isRaw: boolean;
	/** Until `setting.polynomials` has the orthogonal ones, these are the powers, which span the same models. */
	readonly described: PolynomialTerm;
}

/** @throws AlthingError `job.invalid` */
export function compilePolynomial(call: SyntaxOf<"call">, setting: StudySetting): Polynomial {
	const [argument, stated, raw] = matchArguments(call, ["x", "degree", "raw"], 2, USAGE);
	const degree = stated!.kind === "number" ? stated!.value : 0;
	if (!Number.isInteger(degree) || degree < 1 || degree > MAX_DEGREE) throw invalid(stated!, USAGE);

	const term = textOf(call);
	const columns = Array.from({ length: degree }, (_, at) => [...Array(at + 1).fill(0), 1]);
	const powers = { term, variable: textOf(argument!), center: 0, columns };
	const described = setting.polynomials?.find((one) => one.term === term) ?? powers;
	const x = numericOf(argument!, setting);
	return { call, argument: argument!, x, isRaw: readFlag(raw, false), described };
}

export function listPolynomials(formula: string | undefined, setting: StudySetting): Polynomial[] {
	const calls = formula === undefined ? [] : splineCalls(parseFormula(formula).predictors, "poly");
	return calls.map((call) => compilePolynomial(call, setting));
}

/** Each function follows Horner's rule. */
export function buildBasis({ center, columns }: PolynomialTerm): BasisFunction[] {
	const call = (name: string, ...of: Expression[]): Expression => ({ call: name, of });
	return columns.map((factors) => ({
		at: (x) => factors.reduceRight((sum, factor) => sum * (x - center) + factor),
		boundsWithin: ([low, high]) =>
			factors
				.map((factor): Bounds => [factor, factor])
				.reduceRight((sum, factor) => sumBounds(productBounds(sum, [low - center, high - center]), factor)),
		describe: (x) =>
			(factors as Expression[]).reduceRight((sum, factor) =>
				call("+", call("*", sum, call("-", x, center)), factor),
			),
	}));
}
