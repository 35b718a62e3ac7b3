/** Random expressions. */
import * as fc from "fast-check";
import { WARDS } from "./table.ts";

/** One expression in this language and in DuckDB's. */
export type Pair = readonly [ours: string, sql: string];

/** Fills `$n`, `$d`, `$b` and `$c` with a number, a date, a condition and a category. */
function template(parts: Record<string, fc.Arbitrary<Pair>>, form: string | Pair): fc.Arbitrary<Pair> {
	const forms = typeof form === "string" ? [form, form] : form;
	const holes = forms[0].match(/\$\w/g) ?? [];
	return fc.tuple(...holes.map((hole) => parts[hole[1]!]!)).map((fillings) => {
		const filled = (side: 0 | 1): string => {
			let next = 0;
			return `(${forms[side]!.replace(/\$\w/g, () => fillings[next++]![side])})`;
		};
		return [filled(0), filled(1)];
	});
}

const same = (...texts: string[]): Pair[] => texts.map((text) => [text, text]);
const doubles = (...texts: string[]): Pair[] => texts.map((text) => [text, `(${text})::double`]);
const branching = (hole: string): string[] => [
	`case when $b then ${hole} when $b then ${hole} else ${hole} end`,
	`case when $b then ${hole} end`,
	`case $n when $n then ${hole} else ${hole} end`,
	`coalesce(${hole}, ${hole})`,
];
const choosing = (hole: string): string[] => [
	...branching(hole),
	...["nullif", "least", "greatest"].map((name) => `${name}(${hole}, ${hole})`),
];
const comparing = (hole: string): string[] => [
	...["=", "<>", "!=", "<", "<=", ">", ">="].map((operator) => `${hole} ${operator} ${hole}`),
	...["", "not "].flatMap((not) => [
		`${hole} ${not}in (${hole}, ${hole})`,
		`${hole} ${not}between ${hole} and ${hole}`,
		`${hole} is ${not}null`,
	]),
];

const LEAVES = {
	n: [
		...same("x", "y", "x", "y"),
		...doubles("0", "1", "2.5", "-3", "1e308", "null"),
		["grade + 0", "grade::double"],
	],
	d: same("d", "e", "d", "e", "date '2020-02-29'"),
	b: [...same("p", "q", "p", "q", "true", "false"), ["null", "null::boolean"]],
	c: same("ward"),
} satisfies Record<string, Pair[]>;

/** Functions that may differ in the last bit are left to the vectors, since `floor` or `=` would amplify that. */
const FORMS: Record<string, (string | Pair)[]> = {
	n: [
		...["+", "-", "*", "/"].map((operator): Pair => [`$n ${operator} $n`, `finite($n ${operator} $n)`]),
		["$n % $n", "rem($n, $n)"],
		["sqrt($n)", "try(sqrt($n))"],
		...["- $n", "abs($n)", "floor($n)", "ceil($n)", "round($n)", "round($n, 2)", ...choosing("$n")],
		...doubles("sign($n)", "cast($b as integer)", "$d - $d", "year($d)", "month($d)", "day($d)"),
		...["day", "month", "year"].flatMap((part) =>
			doubles(`date_diff('${part}', $d, $d)`, `date_sub('${part}', $d, $d)`),
		),
	],
	d: [["$d + $n * 1", "moved($d, $n)"], ["$d - $n * 1", "moved($d, - $n)"], ...choosing("$d")],
	b: [
		...["$b and $b", "$b or $b", "not $b", "$b = $b", "$b < $b", "$d >= '2000-02-29'", ...choosing("$b")],
		...comparing("$n"),
		...comparing("$d"),
		...WARDS.flatMap((ward) => [`$c = '${ward}'`, `$c not in ('${ward}', 'icu')`, `$c in ('${ward}', null)`]),
		"$c is null",
	],
	c: [
		...branching("$c"),
		"nullif($c, 'icu')",
		"coalesce($c, 'surgery')",
		"case when $b then 'icu' else $c end",
	],
};

function ofDepth(depth: number): Record<string, fc.Arbitrary<Pair>> {
	const below = depth === 0 ? undefined : ofDepth(depth - 1);
	return Object.fromEntries(
		Object.entries(LEAVES).map(([kind, leaves]) => {
			const leaf = fc.constantFrom<Pair>(...leaves).map(([ours, sql]): Pair => [`(${ours})`, `(${sql})`]);
			if (below === undefined) return [kind, leaf];
			const operation = fc.oneof(...FORMS[kind]!.map((form) => template(below, form)));
			return [kind, fc.oneof({ arbitrary: leaf, weight: 1 }, { arbitrary: operation, weight: 5 })];
		}),
	);
}

/** Well-typed expressions of every type. */
export const typedPair: fc.Arbitrary<Pair> = fc.oneof(...Object.values(ofDepth(3)));

/** Conditions with few parentheses, whose meaning rests on precedence. Some are ill-typed. */
export const bareCondition: fc.Arbitrary<string> = fc.letrec<{ number: string; condition: string }>((tie) => {
	const joined = (...parts: (fc.Arbitrary<string> | string[])[]): fc.Arbitrary<string> =>
		fc
			.tuple(...parts.map((part) => (Array.isArray(part) ? fc.constantFrom(...part) : part)))
			.map((all) => all.join(" "));
	const [number, condition] = [tie("number"), tie("condition")];
	return {
		number: fc.oneof(
			{ maxDepth: 3, depthSize: "large" },
			fc.constantFrom("x", "y", "2e0", "3e0"),
			joined(number, ["+", "-", "*", "/", "%"], number),
			joined(number, ["+", "-", "*", "/", "%"], ["("], number, [")"]),
			joined(["-", "+"], number),
		),
		condition: fc.oneof(
			{ maxDepth: 4, depthSize: "large" },
			fc.constantFrom("p", "q"),
			joined(condition, ["AND", "or"], condition),
			joined(condition, ["and", "Or", "=", "<"], condition),
			joined(["not"], condition),
			joined(["("], condition, [")"]),
			joined(condition, ["is null", "is not null", "in (p, false)", "not between p and q"]),
			joined(number, ["=", "<>", "<", ">="], number),
			joined(number, ["between", "not between"], number, ["and"], number),
		),
	};
}).condition;
