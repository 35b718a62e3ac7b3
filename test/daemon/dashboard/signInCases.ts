/** Sign-in with OpenID Connect, from the provider's login form to a name on a decision. */
import { expect, it } from "vitest";
import { violations, visit } from "./browser.ts";
import { proposeJob } from "./federation.ts";
import type { Stage } from "./stage.ts";

export function signInCases(stage: Stage): void {
	it("signs a person in at the provider, and records a decision under that name", async () => {
		const node = stage.fleet.node(0);
		const job = await proposeJob(stage.fleet, { name: "decided-by-ann", rounds: 1, epsilon: 1 });
		const address = `${stage.provider.settings.origin}/dashboard/#/requests/${job}`;
		await using page = await stage.openApart(address);
		const signIn = page.getByRole("button", { name: "Sign in with your organization" });
		await signIn.waitFor();
		expect(await page.getByLabel("Access token").count()).toBe(0);
		expect(await violations(page)).toEqual([]);
		await signIn.click();
		await page.locator("[name=account]").fill("ann");
		await page.getByRole("button", { name: "Log in" }).click();
		await page.getByText("Ann Müller", { exact: true }).waitFor();
		expect(page.url()).toBe(address);

		await page.getByRole("button", { name: "Refuse", exact: true }).click();
		await page.getByRole("dialog").getByRole("textbox").fill("not this year");
		await page.getByRole("dialog").getByRole("button", { name: "Refuse" }).click();
		await page.getByText("Refused: decided-by-ann").waitFor();
		await visit(page, `#/jobs/${job}`);
		const { decidedBy = "" } = await node.call("job.show", { job });
		expect(decidedBy).toMatch(/^Ann Müller \(signed in, sso:/);
		await page.getByText(decidedBy).waitFor();
		const { entries } = await node.call("audit.entries", {
			actor: decidedBy,
			types: ["session.opened", "job.refused"],
		});
		expect(entries).toMatchObject([{ facts: { issuer: stage.provider.issuer, subject: "ann" } }, { job }]);

		const proposer = stage.fleet.node(1);
		await proposer.untilJob(job, ({ participants }) =>
			participants.some(({ decision }) => decision === "rejected"),
		);
		const seen = await proposer.call("job.show", { job });
		expect(seen.submittedBy).toBe("data-directory");
		expect(JSON.stringify(seen)).not.toMatch(/Müller|sso:/);
		await proposer.call("job.abort", { job }).catch(({ code }) => expect(code).toBe("job.ended"));

		await node.call("session.revoke", { id: String(entries[0]!.facts.session) });
		await visit(page, "#/jobs");
		await signIn.waitFor();
	});
}
