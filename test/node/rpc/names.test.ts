/** The names under which callers are recorded. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterAll, expect, it, onTestFinished } from "vitest";
import { actorOf, type Caller, tokenHolderOf } from "#node/api/call.ts";
import { parseActor, personName, signedInActor, unverifiedActor } from "#src/audit/actor.ts";
import type { Entry } from "#src/audit/entry.ts";
import { matches } from "#src/audit/entryFilter.ts";
import { exporterText } from "#src/compliance/actorText.ts";
import { runCli } from "../cli/cli.ts";
import { post, startHarness } from "./harness.ts";

const harness = await startHarness();
const owner = (await readFile(join(harness.directory, "admin.token"), "utf8")).trim();
afterAll(() => harness.stop());

const lastCaller = () => harness.fakes.calls.at(-1)!.context.caller as Caller;

async function recorded(token: string, header?: string): Promise<string | undefined> {
	const answer = await post(
		harness,
		"job.approve",
		{ job: "job-0001" },
		token,
		header === undefined ? {} : { "althing-user": header },
	);
	return answer.status === 200 ? actorOf(lastCaller()) : answer.json().code;
}

it("records the command line's user as unverified, and charges the token", async () => {
	const env = { ALTHING_USER: "Zoë 李", SUDO_USER: "zoe" };
	await runCli(["--data-dir", harness.directory, "job", "abort", "job-0001"], { env });
	expect([actorOf(lastCaller()), tokenHolderOf(lastCaller())]).toEqual([
		"Zoë 李 (unverified)",
		"data-directory",
	]);
	await runCli(["--data-dir", harness.directory, "job", "abort", "job-0001"], {
		env: { ...env, ALTHING_USER: "" },
	});
	expect(actorOf(lastCaller())).toBe("zoe (unverified)");
});

it("keeps the token's name for a client that sends none, and for every issued token", async () => {
	expect(await recorded(owner)).toBe("data-directory");
	const { token } = await harness.tokens.create({ name: "ann", role: "admin", expiresInDays: 1 });
	expect(await recorded(token, "bob")).toBe("ann");
});

it("refuses a name that is too long or not printable", async () => {
	expect(await recorded(owner, "a".repeat(100))).toMatch(/^a{100} \(unverified\)$/);
	for (const header of [
		"a".repeat(101),
		"a%0Ab",
		"a%1B[2K",
		"a%E2%80%AE",
		"%20",
		"a, b",
		"Zo%EB",
		"Zo%EF%BF%BD",
		"%E2%80%8D",
		"%E3%85%A4",
	])
		expect(await recorded(owner, header)).toBe("rpc.invalid_user");
});

it("lets no name change an actor's kind or identity", async () => {
	const parts = fc.constantFrom(
		"ann",
		" ",
		"(",
		")",
		"（",
		"）",
		"unverified",
		"signed in, sso:ab",
		"data-directory",
	);
	const names = fc
		.array(parts)
		.map((chosen) => personName(`a${chosen.join("")}`))
		.filter((name) => name !== undefined);
	await fc.assert(
		fc.property(names, (name) => {
			expect(parseActor(unverifiedActor(name))).toEqual({
				kind: "unverified",
				name,
				identity: "data-directory",
			});
			expect(parseActor(signedInActor(name, "sso:01"))).toEqual({
				kind: "signed_in",
				name,
				identity: "sso:01",
			});
		}),
		{ seed: 1 },
	);
});

it("gives a sign-in no identity of its own under analysts' limits", () => {
	const person = signedInActor("Ann", "sso:01");
	expect(() => tokenHolderOf({ tokenId: "sso:01", tokenName: "sso:01", person, role: "admin" })).toThrow(
		"requires an access token",
	);
});

it("finds entries by name and by identity", () => {
	const entry = { index: 0, actor: "Ann (unverified)" } as Entry;
	const found = ["Ann (unverified)", "Ann", "data-directory", "An"].map((actor) => matches(entry, { actor }));
	expect(found).toEqual([true, true, true, false]);
	const budgetChange = { index: 0, actor: "ann (0123456789ab)" } as Entry;
	expect(matches(budgetChange, { actor: "ann" })).toBe(true);
});

it("does not attribute the node's upload to MLflow to a token's holder", () => {
	expect(exporterText("mlflow")).toMatch(/^the node's upload to MLflow/);
	expect(exporterText("ann")).toBe("the holder of token “ann”");
});

it("names a missing token file, without blaming the node", async () => {
	const file = join(harness.directory, "ann.token");
	const { stderr } = await runCli(["--data-dir", harness.directory, "--token-file", file, "status"]);
	expect(stderr).toContain(file);
	expect(stderr).not.toContain("never started");
});

it("never issues a token that could claim any name", async () => {
	const own = await startHarness();
	onTestFinished(() => own.stop());
	await own.tokens.revoke(own.tokens.list()[0]!.id);
	const created = own.tokens.create({ name: "data-directory", role: "auditor", expiresInDays: 1 });
	await expect(created).rejects.toMatchObject({ code: "token.exists" });
});
