import { expect, it, vi } from "vitest";
import { askingOnTerminal, isInteractive } from "#node/cli/common/prompt.ts";
import { answerTo } from "#node/cli/train/fileSteps.ts";
import { confirmRows } from "#node/training/warnings.ts";

vi.mock("#node/cli/common/prompt.ts");

/** @param answer the operator's, if there is a terminal */
async function notesOn(kind: string, answer?: string) {
	vi.mocked(isInteractive).mockReturnValue(answer !== undefined);
	vi.mocked(askingOnTerminal).mockResolvedValue(answer);
	const notes: string[] = [];
	const follower = { out: { note: (text: string) => notes.push(text) } };
	await confirmRows({ show: (step) => answerTo(step, follower as never, {} as never) }, {
		summary: { rowWarnings: [{ kind, message: "Look." }] },
	} as never);
	return notes;
}

it("warns of repeated records before training, and asks at a terminal", async () => {
	const kind = "repeatedRecords";
	expect(await notesOn(kind)).toEqual(["warning: Look."]);
	expect(await notesOn(kind, "y")).toEqual(["warning: Look."]);
	await expect(notesOn(kind, "")).rejects.toMatchObject({ code: "train.cancelled" });
});

it.each(["totals", "notes"])(
	"does not ask again about %s, which the registration has accepted",
	async (kind) => {
		expect(await notesOn(kind, "")).toEqual([]);
	},
);
