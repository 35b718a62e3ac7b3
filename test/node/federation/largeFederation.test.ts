import { expect, it } from "vitest";
import { requireUpgradedMembers } from "../../../node/federation/rules/enlargement.ts";
import { reviewAmendment } from "../../../node/federation/rules/review.ts";
import { amendedRules, foundingRules } from "../../../node/federation/rules/rulesFile.ts";
import { requireFederationSize } from "../../../node/jobs/admission/federationSize.ts";
import { messageIn, packetOf } from "../../../node/network/longMessages.ts";
import { MAX_MESSAGE_BYTES } from "../../../node/network/port.ts";
import { SPOKEN } from "../../../protocols/version.ts";
import type { JobTraits } from "../../../src/jobs/traits.ts";
import { charter, judge, organizations } from "../jobs/judging.ts";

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

it.each([{}, { capabilities: ["fast-rounds"] }])("waits for a member whose hello is %j", (hello) => {
	const [self, old] = [head.members[0]!.peer, head.members[1]!];
	const versions = { of: (peer: string) => (peer === old.peer ? hello : SPOKEN) };
	expect(() => requireUpgradedMembers(head, LARGE, self, versions)).toThrow(
		`First, ${old.organization} must`,
	);
	requireUpgradedMembers(head, head.rules, self, versions);
	requireUpgradedMembers(head, LARGE, self, { of: () => SPOKEN });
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
	expect(check({ run: "mpc" }, 257)).toThrow("only jobs on secure aggregation");
	expect(check({ run: "training" }, 1024)).not.toThrow();
});

it("sends a message as a payload only if it is too long and the peer expects that", () => {
	const [short, long] = [new Uint8Array(MAX_MESSAGE_BYTES), new Uint8Array(MAX_MESSAGE_BYTES + 1)];
	const packets = [packetOf(short, SPOKEN), packetOf(long, SPOKEN), packetOf(long, {})];
	expect(packets.map(({ body }) => body.length)).toEqual([short.length, 0, long.length]);
	expect(packets.map((packet) => messageIn(packet).length)).toEqual([short.length, long.length, long.length]);
});
