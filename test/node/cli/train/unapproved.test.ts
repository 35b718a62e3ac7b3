import { expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { createOutput } from "#node/cli/common/output.ts";
import { answerTo, runSteps } from "#node/cli/train/fileSteps.ts";
import type { TrainOptions } from "#node/cli/train/options.ts";
import { nothingSpent } from "#node/training/spending.ts";
import { stubSession } from "../stubSession.ts";

/** Returns what was printed before the training on a dataset started. */
async function startOnDataset(exact: boolean, check: () => object): Promise<string | undefined> {
	let before: string | undefined;
	const { session, printed } = stubSession({
		"train.plan": () => ({ job: {} }),
		"job.check": check,
		"train.start": () => {
			before = printed.join("");
			return { spent: nothingSpent() };
		},
	});
	const follower = { client: await session.client(), out: session.out, spent: nothingSpent() };
	await runSteps(follower, { data: "table", exact }, {} as TrainOptions);
	return before;
}

it("warns before an exact training starts without a second person's approval", async () => {
	const check = () => ({ unapprovedNote: "Nobody must approve it." });
	expect(await startOnDataset(true, check)).toMatch(/^warning: .*will be submitted without.*compliance/);
	expect(await startOnDataset(false, check)).toBe("");
	expect(await startOnDataset(true, () => ({}))).toBe("");
});

it("starts the training although the check fails", async () => {
	const check = () => Promise.reject(new AlthingError("rpc.forbidden", "No."));
	expect(await startOnDataset(true, check)).toBe("");
});

it.each([true, false])(
	"prints the warnings before a training with --json only if exact is %s",
	async (exact) => {
		const stderr: string[] = [];
		const stream = { write: (text: string) => stderr.push(text) };
		const out = createOutput(true, { stdout: { write: () => true }, stderr: stream });
		const step = { kind: "rows", warnings: ["Nobody must approve it."], isQuestion: false };

		await answerTo(step as never, { out } as never, { exact } as TrainOptions);

		expect(stderr.join("")).toBe(exact ? "warning: Nobody must approve it.\n" : "");
	},
);
