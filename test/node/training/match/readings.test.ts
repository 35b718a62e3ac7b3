/** Reading the file that a member names for a proposal. */
import { expect, it } from "vitest";
import { matchGivenFile } from "#node/training/member/fileCheck.ts";
import { TASKS } from "#node/training/runs/tasks.ts";
import { refusal, schemaOf, scratch } from "../../data/files/tables.ts";

const { saved } = scratch();

it("refuses a guessed code page that cannot spell the proposal's categories, and takes --encoding", async () => {
	const path = saved(Buffer.from(`city,age\n${"\xa3\xf3d\x9f,50\nBasel,60\n".repeat(20)}`, "latin1"));
	const schema = schemaOf({ city: { kind: "category", values: ["Łódź", "Basel"] } });
	const parts = { run: (task: keyof typeof TASKS, input: never) => TASKS[task](input) } as never;
	const match = (flags = {}) =>
		matchGivenFile(parts, { path, ...flags }, { schema, targets: [], ranges: [] });

	await expect(match()).rejects.toMatchObject(refusal("data.malformed", /windows-1250/));
	expect((await match({ encoding: "windows-1250" })).mismatches).toEqual([]);
});
