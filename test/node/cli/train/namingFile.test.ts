import { describe, expect, it } from "vitest";
import type { Session } from "#node/cli/common/session.ts";
import { nameFile } from "#node/cli/train/joint/namingFile.ts";

const ID = "0123456789abcdef".repeat(4);
const QUESTION = {
	id: 'value:["region","south"]',
	code: "unknown_values",
	status: "question",
	column: "region",
	choices: ["north"],
	message: 'In "region", the job does not list "south".',
};

/** Names a file with an open question for a job that is given by its name, and returns the last warning. */
async function readWarning(state: string, decision: string): Promise<string> {
	const results: Record<string, unknown> = {
		"job.show": { id: ID, spec: { data: {} }, dataset: "set", state, decision },
		"data.match": { mismatches: [QUESTION], mapping: {} },
		"job.file": { dataset: "set", warnings: [] },
	};
	const notes: string[] = [];
	const session = {
		client: async () => ({ call: async (method: string) => results[method] }),
		out: { alwaysNote: (note: string) => notes.push(note) },
	};
	await nameFile(session as unknown as Session, "readmission-2027", "patients.csv", { prompt: false });
	return notes.at(-1)!;
}

describe("the warning about unanswered questions", () => {
	it("gives the ID of the job to abort", async () => {
		expect(await readWarning("proposed", "pending")).toContain("`althing job abort 0123456789ab`");
	});

	it("does not advise aborting a job that has ended", async () => {
		const warning = await readWarning("completed", "accepted");
		expect(warning).toContain("repeat this command");
		expect(warning).not.toContain("abort");
	});
});
