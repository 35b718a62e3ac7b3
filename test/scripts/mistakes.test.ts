/** Planting mistakes and bugs takes minutes, so this only checks that their edits still fit the source. */
import { expect, it } from "vitest";
import { findPlace } from "../../scripts/imports/completeness.ts";
import { applyEdits } from "../../scripts/mistakes/edits.ts";
import { MISTAKES } from "../../scripts/mistakes/mistakes.ts";
import { OUTCOMES } from "../../scripts/mistakes/outcomes.ts";
import { BUGS } from "../simulator/planted/bugs.ts";

it.each(MISTAKES)("can still plant: $name", (mistake) => {
	expect(() => applyEdits(mistake.name, [mistake])).not.toThrow();
});

it.each(Object.entries(BUGS))("can still plant the simulator's bug %s", (name, { edits }) => {
	expect(() => applyEdits(name, edits)).not.toThrow();
});

it("refuses an edit that no longer applies", () => {
	const edit = { file: "node/version.ts", right: "absent from the file", wrong: "" };
	expect(() => applyEdits("stale", [edit])).toThrow("has changed");
});

it("lists as trusted each file whose mistake the kernel cannot stop", () => {
	const unstopped = MISTAKES.filter(({ outcome }) => OUTCOMES[outcome].text.includes("trusted"));
	expect(unstopped).not.toEqual([]);
	for (const { file } of unstopped) expect(findPlace(file), file).toMatchObject({ isDefault: true });
});
