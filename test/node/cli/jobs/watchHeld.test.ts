import { expect, it } from "vitest";
import { watchJob } from "#node/cli/jobs/watch.ts";
import { stubSession } from "../stubSession.ts";

const ID = "ab".repeat(32);
const HELD = { message: "Analysis 1 waits for a privacy officer." };
const WAITING = { step: "approval", message: "Waiting for Hospital B to decide." };

async function watchHeld(now: object, isHeldAtFirst: boolean): Promise<string> {
	const job = { id: ID, state: "proposed", participants: [], history: [] };
	const { session, printed } = stubSession({
		"job.show": () => ({ ...job, ...(isHeldAtFirst && { held: HELD }) }),
		"job.status": () => ({ ...job, now }),
		"data.passes": () => ({ passes: [] }),
	});
	const client = Object.assign(await session.client(), {
		async *events() {
			yield { id: 1, type: "job.held", job: ID, data: HELD };
			yield { id: 2, type: "job.state", job: ID, data: { state: "completed" } };
		},
	});
	await watchJob({ ...session, client: async () => client }, ID);
	return printed.join("");
}

it.each([true, false])("says once who must decide on a held analysis: %#", async (isHeldAtFirst) => {
	const text = await watchHeld(WAITING, isHeldAtFirst);
	expect(text).toContain(HELD.message);
	expect(text.match(/Waiting for Hospital B/g)).toHaveLength(1);
});

it("names the commands while the node is still checking the job", async () => {
	const text = await watchHeld({ step: "preparation", message: "Checking." }, false);
	expect(text).toMatch(/job status (?:ab){6}` names the organizations.*job approve (?:ab){6}`/);
});
