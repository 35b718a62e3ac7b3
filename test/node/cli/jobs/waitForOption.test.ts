import { expect, it } from "vitest";
import { waitForKey } from "#node/cli/jobs/waitForOption.ts";

it("--wait-for gives a keyword or a list of members", () => {
	expect(waitForKey({})).toEqual({});
	expect(waitForKey({ waitFor: ["quorum"] })).toEqual({ waitFor: "quorum" });
	expect(waitForKey({ waitFor: ["Hospital B"] })).toEqual({ waitFor: ["Hospital B"] });
	expect(() => waitForKey({ waitFor: ["Hospital B", "all"] })).toThrow("cannot be combined");
});
