import { expect, it, vi } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { reviewAmendment } from "#node/federation/rules/review.ts";
import { amendedRules, foundingRules } from "#node/federation/rules/rulesFile.ts";
import { requireFederationSize } from "#node/jobs/admission/federationSize.ts";
import { participationOf } from "#node/jobs/admission/selection.ts";
import { CoordinatorWaits } from "#node/jobs/status/coordinatorWaits.ts";
import { messageIn, packetOf } from "#node/network/longMessages.ts";
import { MAX_MESSAGE_BYTES, type Packet } from "#node/network/port.ts";
import { decodeAgreementMessage } from "#protocols/agreement/index.ts";
import { decodeFederationMessage } from "#protocols/federation/index.ts";
import { STEPS } from "#protocols/wait.ts";
import { MAX_MESSAGE_ITEMS } from "#protocols/wire.ts";
import type { JobTraits } from "#src/jobs/traits.ts";
import { charter, judge, organizations, spec } from "../jobs/judging.ts";

const LARGE = foundingRules({ maximumMembers: 1024 });
const head = charter({}, organizations(3));

it("keeps the default limit out of the charter, and refuses one outside 256 to 1,024", () => {
	expect(foundingRules({ maximumMembers: 256 })).toStrictEqual(foundingRules({}));
	for (const maximumMembers of [255, 1025])
		expect(() => foundingRules({ maximumMembers })).toThrow("maximumMembers");
});

it("shows the amendment as weaker, and refuses the way back", () => {
	expect(reviewAmendment(head, LARGE, true)).toEqual({
		differences: [
			{ key: "maximumMembers", before: "256", after: "1024", risk: expect.stringContaining("threshold key") },
		],
		warnings: [expect.stringContaining("can never be decrypted")],
	});
	const review = (file: object) =>
		reviewAmendment({ ...head, rules: LARGE }, amendedRules(LARGE, file), false);
	expect(review({ maximumMembers: 256 }).refusal).toContain("cannot return");
	expect(review({ thresholdKey: { refreshDays: 3 } }).refusal).toContain("no effect");
	expect(review({ maximumMembers: 257 }).refusal).toBeUndefined();
});

it("refuses a job that was proposed while there was a key", async () => {
	expect(await judge({ amended: LARGE })).toMatchObject({ code: "job.rules_changed" });
	expect(await judge({ rules: LARGE })).toEqual({ decision: "accept" });
});

it("refuses the jobs that need the key or fewer members", () => {
	const check =
		(traits: object, size: number, rules = LARGE) =>
		() =>
			requireFederationSize(traits as JobTraits, { ...head, rules, members: new Array(size) });
	for (const traits of [{ run: "gossip" }, { run: "training", selection: {} }]) {
		expect(check(traits, 3)).toThrow("has no key");
		expect(check(traits, 256, head.rules)).not.toThrow();
	}
	expect(check({ run: "mpc" }, 256)).not.toThrow();
	expect(check({ run: "mpc" }, 257)).toThrow("only jobs that use secure aggregation");
	expect(check({ run: "training" }, 1024)).not.toThrow();
});

it("sends a message as a payload only if it is too long", () => {
	const [short, long] = [new Uint8Array(MAX_MESSAGE_BYTES), new Uint8Array(MAX_MESSAGE_BYTES + 1)];
	const packets = [packetOf(short), packetOf(long)];
	expect(packets.map(({ body }) => body.length)).toEqual([short.length, 0]);
	expect(packets.map((packet) => messageIn(packet).length)).toEqual([short.length, long.length]);
});

it("decodes no more items from a long message than fit in a control message", () => {
	const half = new Array(MAX_MESSAGE_ITEMS / 2 - 1).fill(0);
	const [most, more] = [encodeCanonical({ a: half, b: half }), encodeCanonical({ a: half, b: half, c: 0 })];
	for (const decode of [decodeAgreementMessage, decodeFederationMessage]) {
		expect(() => decode(most)).toThrow("malformed at kind");
		expect(() => decode(more)).toThrow("too many items");
	}
});

it("refuses to plan for participants that have no secure masking graph, although all members have one", () => {
	const large = charter({ maximumMembers: 1024, assumedCorruptFraction: 0.33 }, organizations(1024));
	expect(participationOf(spec(), large, 1024).corruption).toBe(337);
	expect(() => participationOf(spec(), large, 922)).toThrow("share holders");
});

it("names every participant that the coordinator waits for", async () => {
	const participants = organizations(1024).map(({ peer }) => peer.padEnd(52, "x"));
	const [coordinator, ...others] = participants;
	const job = (awaited: string[]) => {
		const wait = () => ({ round: 1, step: STEPS[0], coordinator, sinceMs: 0, awaited });
		return { jobId: "job", participants, run: { wait } } as never;
	};
	const onRequest = vi.fn();
	const request = (_to: string, _method: string, packet: Packet) =>
		onRequest.mock.lastCall?.[1](others[0], packet);
	const at = (self?: string) => new CoordinatorWaits({ network: { self, onRequest, request } } as never);
	at(coordinator).serve(() => job(others));
	expect((await at(others[0]).of(job([]), 10_000))?.awaited).toHaveLength(1023);
});
