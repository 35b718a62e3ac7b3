import { expect, it } from "vitest";
import { closing, disposing } from "#src/resources.ts";

it("releases resources in reverse order, waits for each, and keeps the block's error", async () => {
	const released: string[] = [];
	const release = (name: string) => async () => {
		await new Promise(setImmediate);
		released.push(name);
	};
	const failure = new Error("the block failed");
	const run = async () => {
		await using _source = closing({ close: release("source") });
		await using _trainer = disposing({ dispose: release("trainer") });
		throw failure;
	};

	await expect(run()).rejects.toBe(failure);
	expect(released).toEqual(["trainer", "source"]);
});
