/** What holds on every page: sessions, the keyboard, hostile text, a stream that breaks. */
import { join } from "node:path";
import type { Locator, Page } from "playwright-core";
import { expect, it } from "vitest";
import { createRpcClient } from "#node/rpc/client.ts";
import { setLook, settled, violations, visit } from "./browser.ts";
import { ORGANIZATIONS, proposeJob } from "./federation.ts";
import type { Stage } from "./stage.ts";

const HOSTILE = `<img src=x onerror=alert(1)><script>alert(2)</script>\u202e${"W".repeat(100)}`;

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const hasFocus = (target: Locator) => target.evaluate((element) => element === document.activeElement);
const linkOf = async (stage: Stage) => (await stage.fleet.node(0).call("dashboard.link", {})).url;

export function frameCases(stage: Stage): void {
	pageCases(stage);
	tableCases(stage);
	sessionCases(stage);
	interruptionCases(stage);
}

/** Presses Tab until the target has the focus, and then Enter. */
async function enter(target: Locator): Promise<void> {
	const { keyboard } = target.page();
	for (let presses = 0; !(await hasFocus(target)); presses++) {
		expect(presses).toBeLessThan(30);
		await keyboard.press("Tab");
	}
	await keyboard.press("Enter");
}

function pageCases(stage: Stage): void {
	it("opens on the overview, and offers a role its own pages", async () => {
		const page = await stage.open("data_scientist");
		for (const name of ORGANIZATIONS)
			expect(await page.getByRole("table", { name: "Members" }).textContent()).toContain(name);
		await button(page, "Dark theme").click();
		expect(await violations(page)).toEqual([]);
		await button(page, "Light theme").click();
		expect(await page.getByRole("link", { name: "Requests", exact: true }).count()).toBe(0);
		await visit(page, "#/requests");
		expect(await page.getByRole("main").textContent()).toContain("Your role cannot view this page.");
	});

	it("is worked by keyboard, and keeps hostile text as text", async () => {
		const node = stage.fleet.node(0);
		await node.call("budget.open", { account: "keys", kind: "unit", epsilon: 1, delta: 1e-6 });
		const page = await stage.open("privacy_officer");
		await setLook(page, "phone");
		await enter(button(page, "Menu"));
		await enter(page.getByRole("link", { name: "Budgets", exact: true }));
		await enter(button(page, "Account"));
		expect(await page.locator("[aria-sort=ascending]").textContent()).toBe("Account");
		await enter(page.getByRole("link", { name: "keys", exact: true }));
		await page.getByRole("heading", { name: "keys" }).waitFor();
		expect(await hasFocus(page.getByRole("main"))).toBe(true);
		await enter(button(page, "Freeze"));
		await page.keyboard.press("Escape");
		await page.locator("dialog").waitFor({ state: "detached" });
		// The focus is back on the button.
		await page.keyboard.press("Enter");
		await page.keyboard.insertText(HOSTILE);
		await enter(page.getByRole("dialog").getByRole("button", { name: "Freeze" }));
		await page.getByText(HOSTILE).first().waitFor();
		expect(await page.locator("main :is(img, script)").count()).toBe(0);
		expect(await violations(page)).toEqual([]);
		await node.call("budget.unfreeze", { account: "keys" });
	});

	it("lets no string become markup, and this test notices faults", async () => {
		const page = await stage.open("auditor", "#/nowhere");
		const inserting = page.evaluate(() => document.body.insertAdjacentHTML("beforeend", "<b>bold</b>"));
		await expect(inserting).rejects.toThrow("TrustedHTML");
		await page.getByRole("main").evaluate((main) => main.append(document.createElement("input")));
		expect(await violations(page)).toEqual([expect.stringMatching(/^label:/)]);
		expect(stage.faults.splice(0)).toContainEqual(expect.stringContaining("CSP: require-trusted-types-for"));
	});
}

function tableCases(stage: Stage): void {
	it("gives each chart a table, and pages and filters long tables", async () => {
		const page = await stage.open("auditor", `#/jobs/${stage.completedJob}`);
		const job = await stage.fleet.node(0).call("job.show", { job: stage.completedJob });
		const shown = job.history.filter(({ tooNoisy }) => !tooNoisy);
		await button(page, "Table of Accuracy").press("Enter");
		const cells = await page.getByRole("table", { name: "Accuracy" }).locator("td.numeric").allTextContents();
		expect(cells.map(Number.parseFloat)).toEqual(
			shown.map(({ accuracy }) => expect.closeTo(100 * accuracy!, -0.1)),
		);

		// Not opened at the node, where they would crowd the pages of other cases.
		const [real] = (await stage.fleet.node(0).call("budget.tree", {})).accounts;
		const accounts = Array.from({ length: 30 }, (_, number) => ({ ...real, account: `ward-${number}` }));
		await page.route("**/budget.tree", (route) => route.fulfill({ json: { accounts } }));
		await visit(page, "#/budgets");
		const names = page.getByRole("table", { name: "Accounts" }).getByRole("link");
		expect(await names.allTextContents()).not.toContain("ward-29");
		await button(page, "Next").press("Enter");
		expect(await names.allTextContents()).toContain("ward-29");
		await page.getByRole("searchbox", { name: "Filter Accounts" }).fill("WARD-7");
		expect(await names.allTextContents()).toEqual(["ward-7"]);
	});
}

function sessionCases(stage: Stage): void {
	it("keeps a session over a reload and into a new tab, until one of them signs out", async () => {
		const url = await linkOf(stage);
		const page = await stage.follow(url);
		expect(page.url()).not.toContain("link=");
		await page.reload();
		await settled(page);
		await using second = await page.context().newPage();
		await second.goto(page.url());
		await button(second, "Sign out").click();
		await page.getByRole("heading", { name: "Sign in" }).waitFor();
		expect(await page.evaluate(() => sessionStorage.length)).toBe(0);
		await stage.follow(url);
		expect(await page.getByRole("alert").textContent()).toContain("already been used");
	});

	it("logs a session's calls under its token's name, and clears the page when that is revoked", async () => {
		const node = stage.fleet.node(0);
		const { token, view } = await node.call("token.create", { name: "ingrid", role: "auditor" });
		const client = createRpcClient({ endpoint: { socketPath: join(node.directory, "rpc.sock") }, token });
		const page = await stage.follow((await client.call("dashboard.link", {})).url);
		await node.call("token.revoke", { id: view.id });
		await visit(page, "#/jobs");
		await page.getByText("The session has ended.").waitFor();
		expect(await page.content()).not.toContain(ORGANIZATIONS[0]);
		const { entries } = await node.call("audit.entries", { actor: "ingrid" });
		const { session } = entries.find(({ type }) => type === "session.opened")!.facts as { session: string };
		expect(entries.map(({ facts }) => facts)).toContainEqual(
			expect.objectContaining({ method: "job.list", role: "auditor", session }),
		);
	});
}

function interruptionCases(stage: Stage): void {
	it("catches up after a sleep, and clears the screen in time without the node", async () => {
		const page = await stage.openApart(await linkOf(stage), ({ clock }) => clock.install());
		const signedInAtMs = Date.now();
		await using _context = page.context();
		await page.getByText("Live", { exact: true }).waitFor();
		await page.route("**/events", (route) => route.abort());
		// A query that was put off may still be asked. It succeeds, since one that failed would retry by itself.
		const before = await stage.fleet.node(0).call("job.list", {});
		await page.route("**/job.list", (route) => route.fulfill({ json: before }));
		await page.clock.fastForward("05:00");
		const lost = page.getByText("Lost the connection to the node.");
		await lost.waitFor();

		const job = await proposeJob(stage.fleet, { name: "while-asleep", rounds: 1, epsilon: 1 });
		const missed = page.getByRole("link", { name: "while-asleep" });
		expect(await missed.count()).toBe(0);
		await page.unrouteAll({ behavior: "wait" });
		await page.clock.fastForward("10");
		await missed.waitFor();
		await lost.waitFor({ state: "detached" });
		await stage.fleet.node(1).call("job.abort", { job });
		await page.getByRole("row", { name: /while-asleep Aborted/ }).waitFor();

		await page.route("**", (route) => route.abort());
		await page.clock.setSystemTime(signedInAtMs + 14 * 60_000);
		await page.clock.fastForward("05");
		await page.getByText("You will be signed out within a minute.").waitFor();
		await page.clock.fastForward("01:00");
		await page.getByText("You were signed out due to inactivity.").waitFor();
	});
}
