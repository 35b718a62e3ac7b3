import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, expect, it, vi } from "vitest";
import { requireSecondPerson } from "#node/compliance/registers/secondPerson.ts";
import { openStore } from "#node/store/index.ts";

const directory = await mkdtemp(join(tmpdir(), "althing-second-"));
const store = await openStore({ directory, key: new Uint8Array(32) });
afterEach(() => vi.useRealTimers());
afterAll(async () => {
	await store.close();
	await rm(directory, { recursive: true });
});

const call = (
	job: string,
	tokenName: string,
	{ tokenId = tokenName, start, ...named }: { tokenId?: string; start?: string; person?: string } = {},
) =>
	requireSecondPerson(
		store.audit,
		{ job, dataset: "heart", start },
		{ tokenId, tokenName, role: "privacy_officer", ...named },
	).then(
		() => "approved",
		({ code }) => code,
	);
const WAITS = "policy.second_person";

it("lets another caller approve a request once, and logs both", async () => {
	expect([await call("a", "ann"), await call("a", "bob"), await call("a", "cy")]).toEqual([
		WAITS,
		"approved",
		WAITS,
	]);
	expect((await store.audit.latest(3, { job: "a" })).slice(0, 2)).toMatchObject([
		{ type: "erasure.retraining_requested", actor: "ann" },
		{ type: "erasure.retraining_approved", actor: "bob", facts: { requestedBy: "ann" } },
	]);
});

it("counts tokens, not the names that callers choose or sign in with", async () => {
	expect(await call("n", "data-directory", { person: "Ann (unverified)" })).toBe(WAITS);
	expect(await call("n", "data-directory", { person: "Bob (unverified)", tokenId: "replaced" })).toBe(WAITS);
	expect(await call("n", "data-directory")).toBe(WAITS);
	expect(await call("n", "sso:01", { person: "Ann (signed in, sso:01)" })).toBe("rpc.forbidden");
	expect(await call("n", "bob")).toBe("approved");
});

it("takes no approval from the same person, for another job or start, or after seven days", async () => {
	expect(await call("b", "ann")).toBe(WAITS);
	expect(await call("b", "ann")).toBe(WAITS);
	expect(await call("b", "ann", { tokenId: "replaced" })).toBe(WAITS);
	expect(await call("c", "bob")).toBe(WAITS);
	expect(await call("b", "bob", { start: "ab".repeat(32) })).toBe(WAITS);
	vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + 7.1 * 86_400_000 });
	expect(await call("c", "ann")).toBe(WAITS);
});
