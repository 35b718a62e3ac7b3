import { expect, it, onTestFinished, vi } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { EARLY_LIMITS, EarlyMessages } from "#node/jobs/runtime/earlyMessages.ts";
import { JobRuntime } from "#node/jobs/runtime/jobRuntime.ts";
import { PROTOCOL_VERSION } from "#protocols/version.ts";
import { jobOf, schemaOf } from "../../src/techniques/study/trial/trying.ts";

const agreement = vi.hoisted(() => ({ state: {} }));
vi.mock(import("#protocols/agreement/index.ts"), async (original) => ({
	...(await original()),
	JobAgreement: class {
		constructor() {
			Object.assign(this, agreement.state);
		}
	} as never,
}));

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

const STUDY = jobOf(schemaOf({ age: [20, 30] }), { analyses: [{ kind: "table_one", columns: ["age"] }] });
const PEERS = ["chosen", "willing", "refusing", "silent"];
const responses = PEERS.slice(0, 3).map((peer) => ({ peer, accept: peer !== "refusing" }));

it.each([
	["those who accept, before the start", {}, ["chosen", "willing"]],
	[
		"participants, after it",
		{ starts: [{ start: { participants: [{ response: responses[0] }] } }] },
		["chosen"],
	],
	["nobody, before its own answer", { ownResponse: undefined }, []],
	["nobody, once the proposal has closed", { isOpen: false }, []],
])("a node keeps a study's messages from %s", (_, state, senders) => {
	agreement.state = { isOpen: true, starts: [], responses, ownResponse: { accept: true }, ...state };
	const around = { self: { peer: "us" }, nowMs: () => 0, charter: { members: [], rules: {} } };
	const proposal = {
		spec: encodeCanonical(STUDY as never),
		createdAt: "2026-01-01T00:00:00Z",
		protocolVersion: PROTOCOL_VERSION,
	};
	const job = new JobRuntime(
		proposal as never,
		around as never,
		{ agreement: [], run: [] },
		{ paused: false },
	);
	const keep = vi.spyOn(EarlyMessages.prototype, "keep");
	onTestFinished(() => keep.mockRestore());

	for (const peer of PEERS) job.receive(peer, packetOf(1), "c");
	expect(keep.mock.calls.map(([from]) => from)).toEqual(senders);
});
