import { expect, it } from "vitest";
import { surveyed, unread } from "../reading.ts";
import { NUMBER, refusal, schemaOf, scratch } from "./tables.ts";

const { folder, saved } = scratch();

it("asks for a header in a folder, where columnOrder would not help", { tags: "core" }, async () => {
	saved("7,20,1\n8,31,2\n");
	await expect(surveyed(unread(folder), schemaOf({ age: NUMBER }))).rejects.toMatchObject(
		refusal("data.bad_folder", /table with a header/),
	);
});
