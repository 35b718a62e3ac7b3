/** Node, peers, alerts and audit log. */
import { readFile } from "node:fs/promises";
import type { Page } from "playwright-core";
import { expect, it } from "vitest";
import { violations, visit } from "./browser.ts";
import { ORGANIZATIONS } from "./federation.ts";
import type { Stage } from "./stage.ts";

const row = (page: Page, table: string, hasText: string | RegExp) =>
	page.getByRole("table", { name: table, exact: true }).getByRole("row").filter({ hasText }).first();

export function operatorCases(stage: Stage): void {
	it("shows disk, clock and the links by name", async () => {
		const page = await stage.open("auditor", "#/node");
		await page.getByText("Compared with 2 members").waitFor();
		expect(await row(page, "Checks", "disk").textContent()).toContain("GiB free");
		expect(await violations(page)).toEqual([]);
		await visit(page, "#/peers");
		await row(page, "Connections", new RegExp(`${ORGANIZATIONS[1]}.*Connected`)).waitFor();
		expect(await violations(page)).toEqual([]);
	});

	it("leads from an alert to its entry and proof, and lets an officer but no auditor resolve it", async () => {
		const node = stage.fleet.node(0);
		const account = "digits-8x8";
		await node.call("budget.freeze", { account, reason: "a drill" });
		const asked = node.call("query.ask", {
			dataset: account,
			query: { kind: "count", privacy: { epsilon: 1 } },
		});
		await expect(asked).rejects.toMatchObject({ code: "budget.frozen" });
		await node.call("budget.unfreeze", { account });
		const page = await stage.open("auditor", "#/alerts");
		const alert = row(page, "Firing alerts", "was refused");
		await alert.waitFor();
		expect(await alert.getByRole("button").count()).toBe(0);
		await alert.getByRole("link").click();
		await page.getByRole("heading", { name: "budget.refused" }).waitFor();
		const [proof] = await Promise.all([
			page.waitForEvent("download"),
			page.getByRole("button", { name: "Proof" }).click(),
		]);
		expect(await readFile(await proof.path(), "utf8")).toContain(`\nindex ${page.url().split("/").at(-1)}\n`);

		await stage.open("privacy_officer", "#/alerts");
		expect(await violations(page)).toEqual([]);
		await alert.getByRole("button", { name: "Resolve" }).click();
		await page.getByRole("dialog").getByRole("button", { name: "Resolve" }).click();
		await row(page, "Resolved alerts", "was refused").waitFor();
	});

	it("verifies the checkpoints, pages back without a gap, and tells what left the node", async () => {
		await stage.fleet.node(0).call("audit.checkpoint", {});
		const page = await stage.open("auditor", "#/audit/checkpoints");
		await page.getByRole("button", { name: "Verify now" }).click();
		await page.getByText("Intact").waitFor();
		await row(page, "Checkpoints", "Verified").waitFor();

		await visit(page, "#/audit/entries?kind=All&to=30");
		const indices = page.locator("tbody td:first-child");
		await indices.getByText("5", { exact: true }).waitFor();
		await page.getByRole("button", { name: "Older" }).click();
		await row(page, "Entries", "log.began").waitFor();
		expect(await indices.allInnerTexts()).toEqual(["4", "3", "2", "1", "0"]);

		await visit(page, `#/audit/left?job=${stage.completedJob}`);
		await row(page, "Entries", /Result of round 3: .*digits-baseline/).waitFor();
		expect(await violations(page)).toEqual([]);
		await page.getByLabel("Dataset").fill("unknown");
		await page.keyboard.press("Enter");
		await page.getByText("No entries match.").waitFor();
	});

	it("shows a data scientist the peers, and nothing of the log", async () => {
		const page = await stage.open("data_scientist", "#/peers");
		await row(page, "Connections", ORGANIZATIONS[2]).waitFor();
		await visit(page, "#/audit/0");
		expect(await page.locator("main").textContent()).toMatch(/role/i);
		expect(await page.getByText("log.began").count()).toBe(0);
	});
}
