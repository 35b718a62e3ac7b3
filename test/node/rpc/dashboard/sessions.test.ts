import { beforeEach, describe, expect, it, vi } from "vitest";
import type { Caller } from "#node/api/call.ts";
import type { AuditLog } from "#node/api/compliance/auditLog.ts";
import { Sessions } from "#node/rpc/dashboard/sessions.ts";

const ANN: Caller = { tokenId: "a1", tokenName: "ann", role: "privacy_officer" };
const append = vi.fn<AuditLog["append"]>();
let minutes: number;
let isLive: boolean;
let sessions: Sessions;

beforeEach(() => {
	[minutes, isLive] = [0, true];
	append.mockReset();
	sessions = new Sessions({
		settings: { idleMinutes: 15, sessionHours: 1 },
		tokens: { isLive: () => isLive },
		clock: { nowMs: () => 60_000 * minutes },
		audit: { append: append as AuditLog["append"] },
	});
});

const link = (caller = ANN) => sessions.createLink(caller, caller.role).secret;
const signIn = async (caller = ANN) => (await sessions.open(link(caller)))!;

async function reasonsLogged(): Promise<string[]> {
	await sessions.sweep();
	return append.mock.calls.flatMap(([entry]) => (entry.type === "session.ended" ? entry.facts.reason : []));
}

describe("dashboard sessions", () => {
	it.each(["admin", "auditor", "data_scientist"] as const)("do not make an officer %s", (role) => {
		expect(() => sessions.createLink(ANN, role)).toThrow("may not open the dashboard");
	});

	it("of people who sign in need no token, and are limited to 1000", { tags: "slow" }, async () => {
		isLive = false;
		const enter = (n: number) =>
			sessions.signIn({ caller: { ...ANN, tokenId: `sso:${n}` }, issuer: "i", subject: `${n}` });
		const outcomes = await Promise.allSettled(Array.from({ length: 1001 }, (_, n) => enter(n)));
		expect(outcomes.filter(({ status }) => status === "rejected")).toMatchObject([
			{ reason: { code: "dashboard.too_many_sessions" } },
		]);
		expect(sessions.list()).toHaveLength(1000);
		minutes = 15;
		expect(sessions.find(await enter(0))).toBeDefined();
	});

	it("come of a link for five minutes", async () => {
		const [early, late] = [link(), link()];
		minutes = 4.9;
		expect(await sessions.open(early)).toBeDefined();
		minutes = 5;
		expect(await sessions.open(late)).toBeUndefined();
	});

	it("are logged with their limits, or not opened", async () => {
		const { session } = sessions.find(await signIn())!.caller;
		const facts = { session, tokenId: "a1", role: "privacy_officer", idleMinutes: 15, sessionHours: 1 };
		expect(append.mock.calls).toEqual([[{ type: "session.opened", actor: "ann", facts }]]);
		append.mockRejectedValueOnce(new Error("disk full"));
		await expect(signIn()).rejects.toThrow("disk full");
	});

	it("are not revived by activity that comes too late", async () => {
		const secret = await signIn();
		minutes = 15;
		sessions.noteActivity(secret);
		expect([sessions.find(secret), await reasonsLogged()]).toEqual([undefined, ["idle"]]);
	});

	it("expire however active they are", async () => {
		const secret = await signIn();
		for (; minutes < 60; minutes += 10) {
			sessions.noteActivity(secret);
			expect(sessions.find(secret)).toBeDefined();
		}
		expect([sessions.find(secret), await reasonsLogged()]).toEqual([undefined, ["expired"]]);
	});

	it("end with their token, as links do", async () => {
		const [secret, unused] = [await signIn(), link()];
		isLive = false;
		expect([sessions.find(secret), await sessions.open(unused)]).toEqual([undefined, undefined]);
		expect(await reasonsLogged()).toEqual(["token_ended"]);
	});

	it("displace the oldest of their own token, and nobody else's", async () => {
		const [others, oldest] = [await signIn({ ...ANN, tokenId: "b2" }), await signIn()];
		for (let count = 0; count < 16; count++) await signIn();
		expect(sessions.find(others)).toBeDefined();
		expect([sessions.find(oldest), await reasonsLogged()]).toEqual([undefined, ["displaced"]]);
	});
});
