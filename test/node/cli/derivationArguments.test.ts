/** The options `--where` and `--derive`. */
import { expect, it } from "vitest";
import { derivedColumnOf } from "#node/training/derivationArguments.ts";
import { shortConditionOf } from "#node/training/shortConditions.ts";

const COLUMNS = [
	{ name: "age" },
	{ name: "weight (kg)" },
	{ name: "income", kind: "category", values: [">50K", "low or none"] },
];

it.each([
	"age=50",
	"age = -1e-3",
	"age:1..5",
	"weight (kg)=70",
	"income=>50K",
	"income=low or none",
	"typo=A",
	"mean radius:1..2",
])("keeps the meaning of --where %s", (text) => expect(shortConditionOf(text, COLUMNS)).toBeDefined());

it.each([
	"age > 50",
	"age>=50",
	"age != 5",
	"age=50 and ill",
	"income = '>50K'",
	"age - 1 = 4",
	"not ill",
	"(age = 5)",
])("reads --where %s as SQL", (text) => expect(shortConditionOf(text, COLUMNS)).toBeUndefined());

it("reads --derive with and without bounds", () => {
	expect(derivedColumnOf("old=age >= 65")).toEqual({ name: "old", expression: "age >= 65" });
	expect(derivedColumnOf("z:-1.5..2=a / b").bounds).toEqual([-1.5, 2]);
	expect(derivedColumnOf("due:2020-01-01..2030-01-01=seen + 7").bounds).toEqual(["2020-01-01", "2030-01-01"]);
	expect(() => derivedColumnOf("age > 5")).toThrow(/NAME=EXPRESSION/);
});
