import { expect, it } from "vitest";
import { levelIndex } from "#src/techniques/study/formula/numbers.ts";

const SEX = { name: "sex", kind: "category", levels: ["#2175", "#3520"] } as const;

it("finds a hashed level by its text or its bucket", () => {
	const indexOf = (level: string) => levelIndex({ ...SEX, hashed: true }, SEX.levels, level);
	expect(["female", "Male", "#3520", "mail", "#0001"].map(indexOf)).toEqual([0, 1, 1, -1, -1]);
});

it("hashes no level of a listed category", () => {
	expect(levelIndex(SEX, SEX.levels, "female")).toBe(-1);
});
