import { expect, it } from "vitest";
import { AlthingError, unlessRefused, unlessThrown } from "#crypto/error.ts";

function throwing(error: Error): () => never {
	return () => {
		throw error;
	};
}

it("unlessRefused hides a refusal, but not a bug", () => {
	expect(unlessRefused(() => 0)).toBe(0);
	expect(unlessRefused(throwing(new AlthingError("job.invalid", "The job is not valid.")))).toBeUndefined();
	expect(() => unlessRefused(throwing(new TypeError("a bug")))).toThrow(TypeError);
});

it("unlessThrown also hides the error of a library's parser", () => {
	expect(unlessThrown(() => JSON.parse("0"))).toBe(0);
	expect(unlessThrown(() => JSON.parse("{"))).toBeUndefined();
});
