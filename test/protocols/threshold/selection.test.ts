import { describe, expect, it } from "vitest";
import { chooseDealers } from "#protocols/threshold/selection.ts";

const members = Array.from({ length: 10 }, (_, i) => `m${i}`);
const heldBy = (has: (holder: number, dealer: number) => boolean) =>
	new Map(members.map((holder, i) => [holder, new Set(members.filter((_, dealer) => has(i, dealer)))]));

describe("dealers", () => {
	it("are those that enough holders have", () => {
		const held = heldBy((holder, dealer) => dealer < 6 || holder < 3);
		expect(chooseDealers(held, 5, 7, 2)).toEqual(members.slice(0, 5));
		expect(chooseDealers(held, 7, 7, 2)).toBeUndefined();
	});

	it("are not chosen while too few holders have said what they have", () => {
		const held = new Map([...heldBy(() => true)].slice(0, 6));
		expect(chooseDealers(held, 5, 7, 2)).toBeUndefined();
	});

	it.each([
		[7, true],
		[6, false],
	])("include a preferred one that %i holders have: %s", (holders, isChosen) => {
		const held = heldBy((holder, dealer) => dealer !== 9 || holder < holders);
		expect(chooseDealers(held, 5, 7, 2, new Set(["m9"]))?.includes("m9")).toBe(isChosen);
	});

	it("leave out a preferred one whose holders have too few other dealings", () => {
		const held = heldBy((holder, dealer) => (dealer === 9 ? holder < 7 : holder > 0));
		expect(chooseDealers(held, 5, 7, 0, new Set(["m9"]))).toEqual(members.slice(0, 5));
	});

	it("are found though corrupt ones each leave out another holder, and deny having the others' dealings", () => {
		// 0 and 1 are corrupt: all but one honest holder have theirs, and they claim to have nobody else's.
		const held = heldBy((holder, dealer) => (dealer < 2 ? holder !== dealer + 2 : holder >= 2));
		const chosen = chooseDealers(held, 5, 8, 2);
		expect(chosen).toEqual(members.slice(2, 7));
		expect(chooseDealers(held, 5, 8, 0)).toBeUndefined();
	});
});
