/** What holds on every page. */
import { expect, it } from "vitest";
import { violations } from "./browser.ts";
import type { Stage } from "./stage.ts";

export function frameCases(stage: Stage): void {
	it("opens on the overview", async () => {
		const page = await stage.open("auditor");
		expect(await page.getByRole("main").textContent()).toContain("Northfield Hospital");
		expect(await violations(page)).toEqual([]);
	});
}
