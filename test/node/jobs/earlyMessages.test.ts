import { expect, it } from "vitest";
import { EARLY_LIMITS, EarlyMessages } from "../../../node/jobs/runtime/earlyMessages.ts";

const packetOf = (bytes: number) => ({ body: new Uint8Array(bytes) });

it("keeps short messages in order, until the run opens", () => {
	const early = new EarlyMessages();
	for (const bytes of [EARLY_LIMITS.bodyBytes, EARLY_LIMITS.bodyBytes + 1, 1])
		early.keep("a", packetOf(bytes), "c");
	early.keep("a", { ...packetOf(2), blob: new Uint8Array(1) }, "c");
	expect(early.close().map(([, { body }]) => body.length)).toEqual([EARLY_LIMITS.bodyBytes, 1]);

	early.keep("a", packetOf(1), "c");
	expect(early.close()).toEqual([]);
});

it("limits each sender, and all together", () => {
	const early = new EarlyMessages();
	for (let at = 0; at < 2 * EARLY_LIMITS.messages; at++)
		early.keep(at < EARLY_LIMITS.messages ? "flood" : `peer ${at}`, packetOf(1), "c");

	const kept = early.close();
	expect(kept).toHaveLength(EARLY_LIMITS.messages);
	expect(kept.filter(([from]) => from === "flood")).toHaveLength(EARLY_LIMITS.messagesOfOne);
});
