import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { type CreateFlags, createFederation } from "#node/cli/federation/founding.ts";
import { readInvitation, writeInvitations } from "#node/cli/federation/invitation.ts";
import { joinFederation } from "#node/cli/federation/joining.ts";
import { policyNotes } from "#node/cli/federation/policyNotes.ts";
import { INITIAL_POLICY } from "#node/config/initialPolicy.ts";
import { parseConfig } from "#node/config/loadConfig.ts";
import { widenedPolicy } from "#node/config/widening.ts";
import { PRESETS } from "#node/federation/rules/presets.ts";
import { foundingRules } from "#node/federation/rules/rulesFile.ts";
import { termsOf } from "#node/federation/rules/terms.ts";
import { formatTicket, issueTicket } from "#protocols/federation/charter/ticket.ts";
import { killNodesIn } from "#test/backgroundNodes.ts";
import { runCli } from "../cli.ts";
import { stubSession } from "../stubSession.ts";

const folder = mkdtempSync(join(tmpdir(), "althing-founding-"));
afterAll(() => {
	killNodesIn(folder);
	rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
});

const PRIVATE = foundingRules({});
const CLINICAL = foundingRules(PRESETS["clinical-studies"].rules);
const TICKET = formatTicket(
	issueTicket(
		signingKeyFromSeed(randomBytes(32)),
		{
			federation: "cardio",
			federationId: "0".repeat(64),
			organization: "Hospital B",
			expiresAt: "2020-01-01T00:00:00.000Z",
			addresses: ["/ip4/127.0.0.1/tcp/0"],
		},
		randomBytes,
	),
);

function saved(name: string, text: string): string {
	writeFileSync(join(folder, name), text);
	return join(folder, name);
}

describe("presets", () => {
	async function rulesFor(flags: CreateFlags) {
		let founded = PRIVATE;
		const { session } = stubSession({
			"federation.create": ({ rules }: { rules: object }) => {
				founded = foundingRules(rules);
				return { members: [], pending: [], rules: founded };
			},
			"audit.entries": () => ({ entries: [] }),
		});
		await createFederation(session, "cardio", flags);
		return founded;
	}

	it("combine, and a rules file overrides them", async () => {
		const rules = saved("rules.yaml", "dataRequirements: { minimumRecords: 50 }");
		expect(await rulesFor({ preset: ["private-training"] })).toEqual({
			...PRIVATE,
			jobDefaults: { waitFor: "all", expires: "14d" },
		});
		const unset = saved("unset.yaml", "jobDefaults: { waitFor: default, expires: default }");
		expect(await rulesFor({ preset: ["private-training"], rules: unset })).toEqual(PRIVATE);
		expect(await rulesFor({ preset: ["two-partners"] })).toEqual(await rulesFor({ twoMembers: true }));
		expect(await rulesFor({ preset: ["two-partners", "clinical-studies"], rules })).toEqual({
			...CLINICAL,
			minimumCohort: 2,
			sumsOfTwo: true,
			dataRequirements: { minimumRecords: 50 },
		});
	});

	it.each<CreateFlags>([
		{ preset: ["private-training", "clinical-studies"] },
		{ invite: ["St. Mary", "st mary"] },
		{ invite: [" B"] },
		{ loopback: true },
	])("found nothing with %j", async (flags) => {
		await expect(rulesFor(flags)).rejects.toMatchObject({ code: "usage.invalid" });
	});

	it("state what is given up by the rules in force", () => {
		const givenUp = (file: object) => termsOf(foundingRules(file)).givesUp.join(" ");
		expect(givenUp({})).toMatch(/^Exact results are refused/);
		expect(givenUp({})).not.toMatch(/other's totals/);
		expect(givenUp(PRESETS["clinical-studies"].rules)).toMatch(/can reveal individual records/);
		expect(givenUp(PRESETS["two-partners"].rules)).toMatch(/each learns the other's totals: with noise\./);
		expect(givenUp({ minimumCohort: 2 })).toMatch(/With two participants/);
		expect(givenUp({ privacyFloor: { requireDifferentialPrivacy: false } })).toMatch(
			/^Exact results are refused/,
		);
	});
});

describe("an invitation", () => {
	async function invitationFile(): Promise<string> {
		const { session } = stubSession({
			"federation.show": () => ({ rules: PRIVATE }),
			"federation.invite": () => ({ ticket: TICKET }),
		});
		const [written] = await writeInvitations(await session.client(), ["../Hospital B"], { output: folder });
		return written!.file;
	}

	it("is a private file with the ticket and the rules", async () => {
		writeFileSync(join(folder, "hospital-b.ticket"), "", { mode: 0o644 });
		const file = await invitationFile();
		expect([file, statSync(file).mode & 0o777]).toEqual([join(folder, "hospital-b.ticket"), 0o600]);
		expect(await readInvitation(file)).toEqual({ ticket: TICKET, rules: PRIVATE });
		expect(await readInvitation(saved("bare", `${TICKET}\n`))).toEqual({ ticket: TICKET });
	});

	it("is refused if its rules are not understood", async () => {
		const file = saved("odd", `ticket: ${TICKET}\nrules: { trustEveryone: true }`);
		await expect(readInvitation(file)).rejects.toMatchObject({ code: "usage.invalid_file" });
	});

	it("can be read without a node", async () => {
		const { session, printed } = stubSession({});
		await joinFederation(session, undefined, { ticketFile: await invitationFile(), dryRun: true, wait: 0 });
		expect(printed.join("")).toMatch(/cardio.*Hospital B.*Allows:.*Gives up:/s);
	});

	it("creates no node once it has expired", async () => {
		const dataDirectory = join(folder, "late");
		const session = { ...stubSession({}).session, dataDirectory };
		await expect(joinFederation(session, TICKET, { start: true, wait: 0 })).rejects.toMatchObject({
			code: "federation.ticket_expired",
		});
		expect(existsSync(dataDirectory)).toBe(false);
	});

	it("is compared with the charter after admission", async () => {
		const { session, printed } = stubSession({
			"node.status": () => ({}),
			"federation.join": () => ({ requestId: "1" }),
			"federation.show": () => ({ members: [], rules: CLINICAL }),
		});
		await joinFederation(session, undefined, {
			ticketFile: await invitationFile(),
			yes: true,
			wait: 0,
			waitForAdmission: 1,
		});
		expect(printed.join("")).toMatch(
			/differs from the invitation: privacyFloor.requireDifferentialPrivacy: false.*individual records/s,
		);
	});
});

describe("a member's own policy", () => {
	const NAMED = "organization: { name: A } # ours\n";
	const notesFor = (policy: string, rules = CLINICAL) =>
		policyNotes(parseConfig(NAMED + policy, "node.yaml").policy, rules);

	it("is named where it is at odds with the rules", () => {
		expect(notesFor(INITIAL_POLICY)).toEqual([]);
		expect(notesFor("")).toEqual([expect.stringContaining("--allow-technique study")]);
		expect(notesFor(`${INITIAL_POLICY}  autoApproveJobs: true`)).toEqual([]);
		const unwatched = `${INITIAL_POLICY}  autoApproveJobs: true\n  exactDisclosures: allow`;
		expect(notesFor(unwatched)).toEqual([expect.stringContaining("without manual approval")]);
		expect(notesFor(unwatched, PRIVATE)).toEqual([]);
	});

	it.each([
		"",
		"policy: { techniques: [query], maximumEpsilon: 2 }\n",
		`${INITIAL_POLICY}policy: { maximumEpsilon: 2 }\n`,
	])("gains a technique and nothing else in %j", async (policy) => {
		const file = saved("node.yaml", NAMED + policy);
		const before = parseConfig(NAMED + policy, file);
		expect(await widenedPolicy(file, before, ["query"])).toBeUndefined();
		await expect(widenedPolicy(file, before, ["magic"])).rejects.toMatchObject({ code: "config.invalid" });

		await (await widenedPolicy(file, before, ["psi"]))?.save();

		const text = readFileSync(file, "utf8");
		expect(text).toContain("# ours");
		expect(parseConfig(text, file)).toEqual({
			...before,
			policy: { ...before.policy, techniques: [...before.policy.techniques, "psi"] },
		});
	});

	it("changes only by consent, which is logged", { tags: "slow", timeout: 240_000 }, async () => {
		const env = {
			ALTHING_DATA_DIR: join(folder, "own"),
			ALTHING_PASSPHRASE: "for this test",
			ALTHING_USER: "ann",
		};
		const althing = (line: string, other = {}) => runCli(line.split(" "), { env: { ...env, ...other } });
		const file = join(folder, "own/node.yaml");
		await althing("init --organization A --loopback");
		// With port 0, members that all restart would never find one another.
		expect(readFileSync(file, "utf8")).toMatch(/\/ip4\/127\.0\.0\.1\/tcp\/2\d{4}\n/);
		const strict = readFileSync(file, "utf8").replace(", study,", ",");
		writeFileSync(file, strict);

		const created = await althing("federation create cardio --preset clinical-studies --start");
		expect(created).toMatchObject({ code: 0, stderr: expect.stringContaining("policy refuses studies") });
		await althing("stop");
		const locked = await althing("start --detach --allow-technique study", { ALTHING_PASSPHRASE: "wrong" });
		expect(locked).toMatchObject({ code: 77, stderr: expect.stringContaining("(keystore.") });
		expect(readFileSync(file, "utf8")).toBe(strict);

		expect(await althing("start --detach --allow-technique study")).toMatchObject({ code: 0 });
		expect(readFileSync(file, "utf8")).toContain(", study]");
		expect((await althing("audit tail --type node.policy_widened --json")).stdout).toMatch(
			/^(?=.*"actor":"ann ).*"techniques":\["study"\]/,
		);
		expect(await althing("stop")).toMatchObject({ code: 0 });
	});
});
