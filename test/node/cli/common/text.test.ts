import { expect, it } from "vitest";
import { fields } from "#node/cli/common/text.ts";

it("breaks long values between words, where there is a terminal", () => {
	const path = `/srv/${"a".repeat(40)}`;
	const entries = [
		["reason", "the budget is frozen for as long as the inquiry takes"],
		["file", path],
	] as const;
	expect(fields(entries, 40).split("\n")).toEqual([
		"reason: the budget is frozen for as long",
		"        as the inquiry takes",
		`file:   ${path}`,
	]);
	expect(fields(entries, undefined).split("\n")).toHaveLength(2);
});
