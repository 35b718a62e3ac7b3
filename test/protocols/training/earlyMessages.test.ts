/** The buffer for the next round's messages. */
import { expect, test } from "vitest";
import { EarlyMessages } from "#protocols/training/rounds/earlyMessages.ts";

function keptOf(count: number, bodyBytes: number, blobBytes: number): number {
	const early = new EarlyMessages();
	const message = {
		kind: "sum",
		round: 1,
		message: { kind: "fast", body: new Uint8Array(bodyBytes) },
	} as const;
	for (let i = 0; i < count; i++)
		early.keep({ from: "a", message, blob: new Uint8Array(blobBytes) }, {
			length: 8000,
			modulusBits: 8,
		} as never);
	return early.take(1).length;
}

test("keeps the slices of one vector", () => {
	expect([keptOf(100, 24, 80), keptOf(200, 24, 80)]).toEqual([100, 100]);
});

test("keeps few large messages, however small their payloads are", () => {
	expect(keptOf(200, 900_000, 1)).toBe(8);
});
