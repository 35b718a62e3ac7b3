/** Amending the rules. No amendment here reaches a quorum, so the other cases keep their charter. */
import { expect, it } from "vitest";
import { violations } from "./browser.ts";
import type { Stage } from "./stage.ts";

export function rulesCases(stage: Stage): void {
	it("shows an approver what an amendment weakens", async () => {
		const rules = { privacyFloor: { maximumEpsilon: 9 } };
		const { requestId } = await stage.fleet.node(1).call("federation.amend", { rules });
		await stage.fleet.node(0).untilFederation("the request", ({ pending }) => pending.length > 0);
		const page = await stage.open("privacy_officer", `#/requests/${requestId}`);
		const row = page.getByRole("row").filter({ hasText: "privacyFloor.maximumEpsilon" });
		expect((await row.getByRole("cell").allTextContents()).slice(-3)).toEqual([
			"8",
			"9",
			expect.stringContaining("Weaker"),
		]);
		expect(await violations(page)).toEqual([]);
		await stage.fleet.node(0).call("federation.reject", { requestId });
	});

	it("lets an admin propose edited rules, but not unworkable ones", async () => {
		const page = await stage.open("admin", "#/rules");
		const propose = page.getByRole("button", { name: "Propose", exact: true });
		const file = page.getByLabel("Rules file");
		const inForce = await file.inputValue();
		await file.fill(inForce.replace("minimumCohort: 3", "minimumCohort: 4"));
		await page.getByText("No job can start: minimumCohort is 4").waitFor();
		expect(await propose.isDisabled()).toBe(true);
		await file.fill(inForce.replace("minimumRecords: 0", "minimumRecords: 5"));
		await propose.click();
		await page.getByRole("dialog").getByRole("button", { name: "Propose" }).click();
		await page.getByRole("heading", { name: "Proposed by Northfield Hospital" }).waitFor();
		const { pending } = await stage.fleet.node(0).call("federation.pending", {});
		expect(pending.map(({ changes }) => changes)).toContainEqual([
			"dataRequirements.minimumRecords: 5 instead of 0",
		]);
		expect(await violations(page)).toEqual([]);
	});
}
