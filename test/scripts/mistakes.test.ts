/** `npm run mistakes` takes minutes, so this only checks that its lists still fit the source. */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { findPlace } from "../../scripts/imports/completeness.ts";
import { MISTAKES, withMistake } from "../../scripts/mistakes/mistakes.ts";
import { OUTCOMES } from "../../scripts/mistakes/outcomes.ts";

it.each(MISTAKES)("can still plant: $name", (mistake) => {
	const source = readFileSync(new URL(`../../${mistake.file}`, import.meta.url), "utf8");
	expect(() => withMistake(source, mistake)).not.toThrow();
	expect(() => withMistake("", mistake)).toThrow("has changed");
});

it("lists as trusted each file whose mistake the kernel cannot stop", () => {
	const unstopped = MISTAKES.filter(({ outcome }) => OUTCOMES[outcome].text.includes("trusted"));
	expect(unstopped).not.toEqual([]);
	for (const { file } of unstopped) expect(findPlace(file), file).toMatchObject({ isDefault: true });
});
