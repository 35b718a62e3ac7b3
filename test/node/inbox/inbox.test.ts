import { describe, expect, it, vi } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import type { CallContext } from "#node/api/call.ts";
import type { PendingRequest } from "#node/api/federation/membership.ts";
import { Inbox, type InboxParts } from "#node/inbox/inbox.ts";
import { openingRequest } from "#node/inbox/memberRequests.ts";
import { Openings } from "#node/threshold/requests/openings.ts";

const context = {} as CallContext;
const at = "2026-01-01T00:00:00Z";
const members = ["a", "b", "c"].map((peer) => ({ peer, organization: `Clinic ${peer}`, self: peer === "a" }));
const asked = {
	subject: "b",
	sponsor: "b",
	requestedAt: at,
	approvals: ["b"],
	rejections: [],
	approvalsNeeded: 2,
};
const pending: PendingRequest[] = [
	{ ...asked, requestId: "1110", kind: "join", subject: "d", organization: "Lab" },
	{ ...asked, requestId: "1111", kind: "expel", subject: "c", reason: "silent", rejections: ["c"] },
	{ ...asked, requestId: "2222", kind: "amend" },
	{ ...asked, requestId: "3333", kind: "amend", rejections: ["a"] },
	{ ...asked, requestId: "4444", kind: "leave" },
];

function inboxOf(standing: string | undefined): Inbox {
	const waiting = [
		{
			id: "5555",
			asker: "c",
			organization: "Clinic c",
			files: [{ name: "m.onnx", sizeBytes: 9 }],
			sealedAt: at,
		},
	];
	return new Inbox({
		jobs: { waitingForPerson: () => [] },
		federation: { chain: standing && {}, organizations: () => new Map() },
		federationCommands: { show: async () => ({ standing, members, pending, rules: {} }) },
		trainers: { requests: () => [] },
		openings: { list: () => ({ waiting }) },
	} as unknown as InboxParts);
}

describe("the inbox", () => {
	it("lists what needs an answer that this organization has not given", async () => {
		expect((await inboxOf("member").list(context)).map(({ title, askedBy }) => [title, askedBy])).toEqual([
			["Decrypt m.onnx", "Clinic c"],
			["Admit Lab", "Lab"],
			["Expel Clinic c", "Clinic b"],
			["Amend the charter", "Clinic b"],
		]);
	});

	it.each([undefined, "former"])("is empty for the standing %s", async (standing) => {
		expect(await inboxOf(standing).list(context)).toEqual([]);
	});

	it("shows why a member is to be expelled, and who said what", async () => {
		const { facts, decisions } = await inboxOf("member").show("1111", context);
		expect(facts).toContainEqual({ name: "Reason", text: "silent" });
		expect(decisions.map(({ decision }) => decision)).toEqual(["pending", "accepted", "rejected"]);
	});

	it.each([
		["111", /several/],
		["3333", /no request/],
	])("shows nothing for %s", async (prefix, why) => {
		await expect(inboxOf("member").show(prefix, context)).rejects.toThrow(why);
	});
});

it("opens a file for the member whose request was shown, and for no other that asks for it", async () => {
	const id = "ab".repeat(32);
	const files = [{ name: "m.onnx", sizeBytes: 9 }];
	const sealed = { format: "althing/sealed-files/1", federationId: id, key: id, files, sealedAt: at };
	const use = { kind: "opening", description: encodeCanonical(sealed) };
	let askers = ["b"];
	const judge = vi.fn();
	const openings = new Openings({ organizationOf: String, uses: { note() {} } } as never);
	openings.start({ waiting: () => askers.map((asker) => ({ asker, id, use })), judge } as never);
	const shown = openingRequest(openings.list().waiting[0]!);

	askers = ["c"];
	await expect(openings.approve(shown.id, "olga")).rejects.toMatchObject({ code: "opening.not_found" });
	expect(await openings.approve(id, "olga")).toMatchObject({ asker: "c" });
	askers = ["c", "b"];
	await openings.approve(shown.id, "olga");
	expect(judge.mock.calls.map(([asker]) => asker)).toEqual(["c", "b"]);
});
