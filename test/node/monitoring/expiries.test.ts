import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import type { ApprovalView } from "#node/api/jobs/approvals.ts";
import { parseConfig } from "#node/config/loadConfig.ts";
import { endingCertificates } from "#node/monitoring/expiries/certificates.ts";
import { crowdingMembers, lowLimits } from "#node/monitoring/expiries/limits.ts";
import { LoggedDates } from "#node/monitoring/expiries/loggedDates.ts";
import {
	endingApprovals,
	endingBudgets,
	endingTokens,
	lapsingProposals,
	lapsingRequests,
} from "#node/monitoring/expiries/terms.ts";
import { openStore } from "#node/store/index.ts";
import { certificateDirectory, TLS } from "../outbound/fixtures.ts";

const DAY_MS = 86_400_000;
const [START, END] = ["2030-01-01T00:00:00.000Z", "2031-01-01T00:00:00.000Z"];
const END_MS = Date.parse(END);
const TOKEN = {
	id: "1",
	name: "ann",
	role: "auditor",
	createdAt: START,
	expiresAt: END,
	revokedAt: null,
} as const;
const APPROVAL = {
	id: "a1",
	state: "active",
	purpose: "Study",
	dataset: "visits",
	grantedAt: START,
	until: "2030-12-31",
	limits: { epsilon: 0, delta: 0, exactAnalyses: 10 },
	used: { epsilon: 0, delta: 0, exactAnalyses: 7 },
} as ApprovalView;
const PROPOSAL = { jobId: "j1", name: "fit", submitter: "peer", createdAt: START, expiryMs: END_MS };
const request = (approvals: string[]) => ({
	requestId: "r1",
	kind: "amend" as const,
	subject: "peer",
	requestedAt: START,
	expiresAt: END,
	approvals,
	rejections: [],
	approvalsNeeded: 2,
});
const BUDGET = { id: "visits", kind: "dataset", parent: "clinic", openedAt: START, expiresAt: END } as const;

it.each<[string, number, (nowMs: number) => { remedy: string }[]]>([
	["token rotate ann", 14, (now) => endingTokens([TOKEN], now)],
	["token rotate ann", 2, (now) => endingTokens([{ ...TOKEN, createdAt: "2030-12-24T00:00:00Z" }], now)],
	["approval renew a1 --until 2031-12-31", 30, (now) => endingApprovals([APPROVAL], now)],
	["budget expire visits --at 2031-12-31", 30, (now) => endingBudgets([BUDGET], [], now)],
	["inbox j1", 3, (now) => lapsingProposals([PROPOSAL], new Set(["j1"]), now)],
	["job show j1", 3, (now) => lapsingProposals([PROPOSAL], new Set(), now)],
	["inbox r1", 3, (now) => lapsingRequests([request([])], "self", now)],
	["federation pending", 3, (now) => lapsingRequests([request(["self"])], "self", now)],
])("advises `althing %s` for the last %i days", (command, days, warningsAt) => {
	expect(warningsAt(END_MS - days * DAY_MS)).toEqual([]);
	for (const nowMs of [END_MS - days * DAY_MS + 1, END_MS - 1])
		expect(warningsAt(nowMs)).toMatchObject([{ remedy: expect.stringContaining(`\`althing ${command}\``) }]);
});

it("stops warning of a proposal or request that has lapsed", () => {
	expect(lapsingProposals([PROPOSAL], new Set(), END_MS)).toEqual([]);
	expect(lapsingRequests([request([])], "self", END_MS)).toEqual([]);
});

it("warns of an expired budget while it limits a dataset", () => {
	const accounts = [BUDGET, { ...BUDGET, id: "clinic", kind: "organization", parent: undefined } as const];
	const expired = { detail: `it expired at ${END}, and refuses all charges` };
	for (const nowMs of [END_MS, END_MS + 900 * DAY_MS])
		expect(endingBudgets(accounts, ["visits"], nowMs)).toMatchObject([expired, expired]);
	expect(endingBudgets(accounts, ["births"], END_MS)).toEqual([]);
});

it("suggests a date at least 90 days ahead", () => {
	const brief = { ...BUDGET, openedAt: "2030-12-31T23:59:00Z" };
	const remedyAt = (nowMs: number) => endingBudgets([brief], ["visits"], nowMs)[0]?.remedy;
	expect(remedyAt(END_MS - 1)).toContain("--at 2031-03-31");
	expect(remedyAt(Date.parse("2033-01-01"))).toContain("--at 2033-03-31");
});

it("warns of an expired token until it is revoked or replaced", () => {
	expect(endingTokens([TOKEN], END_MS)).toMatchObject([
		{ detail: `expired at ${END}`, remedy: expect.stringContaining("token revoke 1") },
	]);
	expect(endingTokens([{ ...TOKEN, revokedAt: END }], END_MS)).toEqual([]);
	expect(endingTokens([TOKEN, { ...TOKEN, id: "2", expiresAt: "2032-01-01T00:00:00Z" }], END_MS)).toEqual([]);
});

it("warns of an expired approval for 30 days, unless it was renewed", () => {
	const expired = { ...APPROVAL, state: "expired", used: APPROVAL.limits } as const;
	const lastMs = END_MS + 30 * DAY_MS - 1;
	expect(endingApprovals([expired], lastMs)).toMatchObject([
		{ detail: expect.stringContaining("was 2030-12-31") },
	]);
	expect(endingApprovals([expired], lastMs + 1)).toEqual([]);
	expect(endingApprovals([{ ...APPROVAL, id: "a2", until: "2031-12-31" }, expired], lastMs)).toEqual([]);
});

it("does not warn of what was revoked, is continued or is meant to end", () => {
	const nowMs = END_MS - 1;
	const next = { ...APPROVAL, id: "a2", until: "2031-12-31" };
	expect(endingTokens([{ ...TOKEN, revokedAt: START }], nowMs)).toEqual([]);
	expect(endingBudgets([{ ...BUDGET, kind: "job" }], ["visits"], nowMs)).toEqual([]);
	expect(endingApprovals([next, APPROVAL], nowMs)).toEqual([]);
	for (const other of [{ state: "revoked" as const }, { dataset: "births" }, { purpose: "Other" }])
		expect(endingApprovals([{ ...next, ...other }, APPROVAL], nowMs)).toHaveLength(1);
});

it("warns from 80% of each limit", () => {
	const warned = (less: number) => {
		const used = { ...APPROVAL.used, exactAnalyses: 8 - less };
		const use = { exactResults: 80 - less, keysQueried: 1_600_000 - less, deliveries: 8000 - less };
		return [
			...endingApprovals([{ ...APPROVAL, used }], Date.parse(START)),
			...lowLimits({ name: "visits", ...use }, { exactResultsPerYear: 100 }),
			...crowdingMembers(Array(26 - less).fill(PROPOSAL), () => "Clinic"),
		].map(({ rule }) => rule);
	};
	expect(warned(1)).toEqual([]);
	expect(warned(0)).toEqual(["approval.low", "quota.low", "quota.low", "deliveries.many", "proposals.many"]);
	const unused = { name: "visits", exactResults: 0, keysQueried: 0, deliveries: 1 };
	expect(lowLimits(unused, { exactResultsPerYear: 0 })).toEqual([]);
});

it("warns of the admin RPC's certificate and of authorities, and of files that cannot be used", async () => {
	const { directory, install, files } = await certificateDirectory();
	const tls = { certificate: join(directory, files.certificate), key: join(directory, files.key) };
	const detailsAt = async (time: string, settings: object = { rpc: { http: { tls } } }) => {
		const config = parseConfig(JSON.stringify({ organization: { name: "A" }, ...settings }), "node.yaml");
		return (await endingCertificates(directory, config, Date.parse(time))).map(({ detail }) => detail).join();
	};
	const authority = (file: string) => ({ outbound: { certificateAuthorities: [join(TLS, file)] } });

	expect(await detailsAt("2119-12-10")).toBe("");
	expect(await detailsAt("2119-12-12")).toContain("expires at 2120-01-01");
	expect(await detailsAt("2120-01-02")).toContain("expired at 2120-01-01");
	await install("renewed", "first");
	expect(await detailsAt("2119-12-12")).toContain("belongs to another certificate");
	await install("renewed");
	expect(await detailsAt("2119-12-12")).toBe("");
	expect(await detailsAt(START, authority("authority.crt"))).toBe("");
	expect(await detailsAt(START, authority("expired.crt"))).toContain("expired at 2021");
	expect(await detailsAt(START, authority("absent.crt"))).toContain("cannot be read");
});

it("follows the dates in the audit log", async () => {
	const { directory } = await certificateDirectory();
	const store = await openStore({ directory: join(directory, "store"), key: new Uint8Array(32) });
	onTestFinished(() => store.close());
	const { audit } = store;
	const dates = new LoggedDates(audit);
	const inDays = (days: number) => new Date(Date.now() + days * DAY_MS).toISOString();
	const warnedIn = async (days: number) => {
		const present = {
			members: [{ peer: "p", organization: "Clinic" }],
			datasets: ["visits"],
			secondPersonDays: 7,
		};
		const found = await dates.ending({ ...present, nowMs: Date.parse(inDays(days)) });
		return found.map(({ rule }) => rule);
	};
	const agree = (validFrom: string, expiresAt: string) => {
		const facts = { peer: "p", country: "DE", documentSha256: "00".repeat(32), validFrom, expiresAt };
		return audit.append({ type: "compliance.agreement", facts });
	};
	const retain = (days: number) =>
		audit.append({
			type: "processing.stated",
			dataset: "visits",
			facts: { retainUntil: inDays(days).slice(0, 10) },
		});

	const end = inDays(365);
	await agree(inDays(0), end);
	await retain(365);
	expect(await warnedIn(334)).toEqual([]);
	expect(await warnedIn(337)).toEqual(["agreement.expiring", "retention.ending"]);
	expect(await warnedIn(400)).toEqual(["agreement.expiring", "retention.ending"]);
	await agree(end, inDays(730));
	await retain(730);
	expect([await warnedIn(337), await warnedIn(400)]).toEqual([[], []]);

	await audit.append({ type: "erasure.retraining_requested", job: "j", facts: { tokenId: "1" } });
	expect([await warnedIn(6), await warnedIn(8)]).toEqual([["request.lapsing"], []]);
	await audit.append({
		type: "erasure.retraining_approved",
		job: "j",
		facts: { tokenId: "2", requestedBy: "ann" },
	});
	expect(await warnedIn(6)).toEqual([]);
});
