/** The privacy officer's pages: requests, budgets, compliance. */
import { createHash } from "node:crypto";
import type { Locator, Page } from "playwright-core";
import { expect, it } from "vitest";
import { codeRequest } from "#node/inbox/codeRequests.ts";
import { bundleOf } from "#node/trainers/bundle.ts";
import { reviewedFiles } from "#node/trainers/bundleReview.ts";
import { formatNumber } from "#web/format.ts";
import { digitsJob } from "../fleet.ts";
import { settled, violations, visit } from "./browser.ts";
import type { Stage } from "./stage.ts";

const MARKUP = "<img src=x onerror=alert(1)>";
const QUERY = {
	kind: "count",
	where: [{ column: "digit", equals: "7" }],
	privacy: { epsilon: 1, delta: 1e-6 },
};

const button = (within: Page | Locator, name: string) => within.getByRole("button", { name, exact: true });
const row = (page: Page, hasText: RegExp) => page.getByRole("row").filter({ hasText });
const fact = (page: Page, name: string) => page.locator(`dt:text-is("${name}") + dd`).textContent();

async function confirm(page: Page, verb: string, fields: Record<string, string> = {}): Promise<void> {
	await button(page, verb).click();
	const dialog = page.getByRole("dialog");
	for (const [label, text] of Object.entries(fields))
		await dialog.getByLabel(label, { exact: true }).fill(text);
	await button(dialog, verb).click();
}

async function proposeQuery({ fleet }: Stage, name: string): Promise<string> {
	const spec = {
		name,
		technique: "query",
		data: digitsJob({ rounds: 1 }).data,
		query: QUERY,
		aggregation: { minimumSurvivors: 3 },
	};
	const { id } = await fleet.node(2).call("job.submit", { spec });
	await fleet.node(0).untilEvent("job.approval_wanted", ({ job }) => job === id);
	return id;
}

export function officerCases(stage: Stage): void {
	it("approves a job as it arrives, watches it finish, and finds the foretold cost", () => approves(stage));
	it("refuses a query with a reason, which lesser roles cannot decide", () => refuses(stage));
	it("reads a request's code as text, and approves that version", () => reviewsCode(stage));
	it("cannot approve against a budget that was frozen, nor limit one below what is spent", () =>
		freezes(stage));
	it("is told that a forecast is still to come", () => awaitsForecast(stage));
	it("reaches a control's evidence with one click, and attests", () => attests(stage));
}

async function approves(stage: Stage): Promise<void> {
	const page = await stage.open("privacy_officer", "#/requests");
	const spec = {
		...digitsJob({ name: "reading-forms", rounds: 2, epsilon: 3 }),
		description: MARKUP,
		aggregation: { minimumSurvivors: 3, phaseTimeoutMs: 10_000 },
	};
	const { id } = await stage.fleet.node(1).call("job.submit", { spec });
	await row(page, /reading-forms.*Lakeside Clinic.*epsilon 3/)
		.getByRole("link")
		.click();
	expect(await page.locator(".brief q").last().textContent()).toBe(MARKUP);
	expect(await fact(page, "Purpose")).toBe(MARKUP);
	expect(await fact(page, "Columns")).toBe("digit (label), p0 to p63");
	expect(await fact(page, "Accuracy")).toMatch(/^[\d.]+%$/);
	await row(page, /St. Brigid's Institute.*Approved/).waitFor();
	const foretold = Number(await fact(page, "Left afterwards"));
	expect(await violations(page)).toEqual([]);

	await confirm(page, "Approve");
	await page.getByRole("status").getByText("Completed").waitFor();
	await row(page, /Northfield Hospital.*Approved/).waitFor();
	const node = stage.fleet.node(0);
	const { history } = await node.call("job.show", { job: id });
	expect(history.map(({ survivors }) => survivors.includes(node.peer))).toEqual([true, true]);

	await visit(page, "#/budgets");
	const { epsilonRemaining } = (await node.call("budget.show", { dataset: "digits-8x8" })).budgets[0]!;
	expect(epsilonRemaining).toBeCloseTo(foretold, 0);
	expect(await row(page, /^digits-8x8.*in \d+ (days|years)/).textContent()).toContain(
		formatNumber(epsilonRemaining),
	);
	await row(page, /Lakeside Clinic.*reading-forms.*digits-8x8/).waitFor();
	expect(await violations(page)).toEqual([]);
}

async function refuses(stage: Stage): Promise<void> {
	const job = await proposeQuery(stage, "sevens");
	for (const role of ["data_scientist", "auditor"] as const) {
		const page = await stage.open(role, `#/requests/${job}`);
		expect(await page.getByRole("heading", { name: "sevens" }).count()).toBe(role === "auditor" ? 1 : 0);
		expect(await page.getByRole("button", { name: /Approve|Refuse/ }).count()).toBe(0);
		// It is the node that refuses, not the page.
		const [sent] = await Promise.all([page.waitForRequest("**/budget.tree"), visit(page, "#/budgets")]);
		const status = await page.evaluate(async ({ url, ...request }) => (await fetch(url, request)).status, {
			url: sent.url().replace("budget.tree", "job.approve"),
			method: "POST",
			headers: sent.headers(),
			body: JSON.stringify({ job }),
		});
		expect(status).toBe(403);
	}
	const page = await stage.open("privacy_officer", `#/requests/${job}`);
	expect(await fact(page, "Columns")).toBe("digit (label)");
	await button(page, "Approve").click();
	await page.route("**/inbox.show", async (route) =>
		route.fulfill({ json: { ...(await (await route.fetch()).json()), kind: "continuation" } }),
	);
	const another = await proposeQuery(stage, "eights");
	await page.getByText("Halted job").waitFor();
	expect(await page.getByRole("dialog").count(), "a dialog about another question").toBe(0);
	await page.unrouteAll({ behavior: "wait" });
	await stage.fleet.node(2).call("job.abort", { job: another });
	await page.getByText("Halted job").waitFor({ state: "detached" });
	await confirm(page, "Refuse", { Reason: "not covered by consent" });
	await page.getByText("Refused: sevens").waitFor();
	await settled(page);
	expect(await row(page, /sevens/).count()).toBe(0);
	const heard = await stage.fleet
		.node(2)
		.untilEvent("job.response", (event) => event.job === job && !event.data.accept);
	expect(heard.data).toMatchObject({ peer: stage.fleet.node(0).peer, reason: "not covered by consent" });
}

async function freezes(stage: Stage): Promise<void> {
	const job = await proposeQuery(stage, "sevens-again");
	const page = await stage.open("privacy_officer", "#/budgets/digits-8x8");
	await confirm(page, "Change limit", { Epsilon: "0.1" });
	await page.getByText("budget.below_spent").waitFor();
	await page.keyboard.press("Escape");
	await confirm(page, "Freeze", { Reason: "inquiry" });
	await page.getByText("Frozen: inquiry").waitFor();
	try {
		await visit(page, `#/requests/${job}`);
		await page.getByText(/cannot be approved.*frozen: inquiry/).waitFor();
		expect(await button(page, "Approve").isDisabled()).toBe(true);
		await stage.fleet.node(2).call("job.abort", { job });
		await page.getByText("decided or withdrawn").waitFor();
	} finally {
		await stage.fleet.node(0).call("budget.unfreeze", { account: "digits-8x8" });
	}
}

async function reviewsCode(stage: Stage): Promise<void> {
	const [before, after] = ["a = 1\n", `a = "${MARKUP}\u202e"\n`].map((text) =>
		bundleOf([{ path: "train.py", text }]),
	);
	const id = "0123456789abcdef";
	const review = async () => ({
		trainer: "ward",
		code: after!.code,
		request: id,
		previous: before!.code,
		files: await reviewedFiles(after!, before),
	});
	const asked = {
		id,
		name: "ward",
		code: after!.code,
		submitter: "a",
		askedAt: new Date().toISOString(),
		review,
	};
	const json = await codeRequest(asked, () => "Clinic");

	const page = await stage.open("privacy_officer");
	await page.route("**/inbox.show", (route) => route.fulfill({ json }));
	await page.route("**/trainer.approve", (route) => route.fulfill({ json: {} }));
	await visit(page, `#/requests/${id}`);
	expect(await page.locator(".code-file .added").textContent()).toBe(`     1 +a = "${MARKUP}<U+202E>"\n`);
	const gutter = (await page.locator(".added .code-gutter").boundingBox())!;
	const text = (await page.locator(".added .code-text").boundingBox())!;
	expect(text.x).toBeCloseTo(gutter.x + gutter.width, 0);
	expect(await page.locator("main").textContent()).toContain("Isolation does not make hostile code private");
	expect(await violations(page)).toEqual([]);

	const [approval] = await Promise.all([page.waitForRequest("**/trainer.approve"), confirm(page, "Approve")]);
	expect(approval.postDataJSON()).toEqual({ request: id });
}

async function awaitsForecast(stage: Stage): Promise<void> {
	const page = await stage.open("privacy_officer");
	const released = Promise.withResolvers<void>();
	await page.route("**/privacy.exhaustion", (route) => released.promise.then(() => route.continue()));
	await page.getByRole("link", { name: "Budgets", exact: true }).click();
	const next = page.locator(".stat").filter({ hasText: "Next to run out" });
	expect(await next.textContent()).toContain("Loading…");
	const accounts = page.getByRole("table", { name: "Accounts" });
	expect(await accounts.textContent()).toContain("Loading…");
	released.resolve();
	await settled(page);
	expect(await accounts.textContent()).not.toContain("Loading…");
	expect(await next.textContent()).toContain("digits-8x8");
}

async function attests(stage: Stage): Promise<void> {
	const node = stage.fleet.node(0);
	const page = await stage.open("privacy_officer", "#/compliance/hipaa");
	const { laws } = await node.call("compliance.status", { laws: ["hipaa"] });
	const control = laws[0]!.controls.find(
		({ checks, attestations }) => checks[0]?.entries.length && attestations.length,
	)!;
	await page.getByRole("link", { name: control.title, exact: true }).click();
	const cited = page.locator(".evidence details").first();
	await cited.locator("summary").click();
	const text = (await cited.textContent())!;
	expect(text).toContain((await node.call("audit.show", { index: Number(/\d+/.exec(text)) })).leafHash);

	await button(page, "Attest").first().click();
	const buffer = Buffer.from("Our policy");
	await page.getByLabel("Document").setInputFiles({ name: "policy.txt", mimeType: "text/plain", buffer });
	await button(page.getByRole("dialog"), "Attest").click();
	await page.getByRole("definition").getByText(createHash("sha256").update(buffer).digest("hex")).waitFor();
	expect(await violations(page)).toEqual([]);

	const advising = laws[0]!.controls.find(({ checks }) =>
		checks.some(({ remedy }) => remedy?.includes("`althing backup`")),
	)!;
	await visit(page, `#/compliance/hipaa/${advising.id}`);
	await page.locator(".finding code").getByText("althing backup", { exact: true }).first().waitFor();
}
