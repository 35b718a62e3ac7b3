/** Which uncertified result a node fetches while participants change what they report. One of them may be corrupt. */
import { expect, test } from "vitest";
import type { Checkpoint } from "#protocols/training/checkpoint.ts";
import { Vouching } from "#protocols/training/recovery/vouching.ts";

const headOf = (round: number, result: number, outcome = "released") =>
	({ round, previous: Uint8Array.of(result), last: { outcome } }) as Checkpoint;

function reports() {
	const vouching = new Vouching();
	const name = (result: number, ...peers: string[]) => {
		for (const peer of peers) vouching.report(peer, { round: 2, from: Uint8Array.of(result) });
	};
	const chosen = (head = headOf(1, 0), isCertified = false) => vouching.choose(head, isCertified, 1)?.hash[0];
	return { vouching, name, chosen };
}

// Spec: REC-1
test("a result needs f + 1 voices, and stays chosen if one recants", () => {
	const { name, chosen } = reports();
	name(1, "corrupt");
	expect(chosen()).toBeUndefined();
	name(1, "a");
	expect(chosen()).toBe(1);
	name(2, "corrupt");
	expect(chosen()).toBe(1);
});

// Spec: REC-1
test("a choice gives way once it has lost its voices to another result, and not before", () => {
	const { name, chosen } = reports();
	name(2, "c");
	name(1, "a", "b");
	expect(chosen()).toBe(1);
	name(2, "corrupt");
	expect(chosen()).toBe(1);
	name(2, "a");
	expect(chosen()).toBe(2);
});

// Spec: REC-1
test.each([1, 7, 19, 39])(
	"a voice that changes sides after %i polls cannot triple a transfer of 40",
	(patience) => {
		const { vouching, name, chosen } = reports();
		name(1, "a", "corrupt");
		name(2, "b");
		let progress = 0;
		for (let polls = 0; polls < 120 && progress < 40; polls++) {
			const before = chosen()!;
			if (progress >= patience) name(3 - before, "corrupt");
			progress = chosen() === before ? progress + 1 : 1;
			vouching.poll();
		}
		expect(progress).toBe(40);
	},
);

test.each([
	["unmasks the sum itself", headOf(2, 4), false],
	["learns that its void result is certified", headOf(2, 3, "void"), true],
	["adopts it", headOf(2, 1, "void"), false],
])("a rival result is dropped when the node %s", (_, head, isCertified) => {
	const { name, chosen } = reports();
	name(1, "a", "b");
	expect(chosen(headOf(2, 3, "void"))).toBe(1);
	expect(chosen(head, isCertified)).toBeUndefined();
});
