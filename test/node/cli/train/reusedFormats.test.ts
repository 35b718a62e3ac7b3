import { expect, it } from "vitest";
import { hasFormats } from "#node/training/read/reuse.ts";

const REGISTERED = {
	formats: [
		{ column: "crp", decimal: "comma", missingValues: ["b.d."] },
		{ column: "born", dateFormat: "dmy" },
	],
	fileFormats: [{ encoding: "windows-1252", separator: ";", layout: [] }],
};

it.each([
	[{}, true],
	[{ decimal: "comma", missingValues: ["b.d."], encoding: "windows-1252" }, true],
	[{ formats: { CRP: { missingValues: ["b.d."] } } }, true],
	[{ formats: { crp: { missingValues: ["-99"] } } }, false],
	[{ formats: { born: { missingValues: ["b.d."] } } }, false],
	[{ formats: { note: { missingValues: ["-99"] } } }, true],
	[{ missingValues: ["-99"] }, false],
	[{ dateFormat: "mdy" }, false],
	[{ encoding: "windows-1250" }, false],
	[{ layout: ["row-names"] }, false],
])("reuses a registration under the flags %j: %s", (flags, isReused) => {
	expect(hasFormats(REGISTERED as never, { ignore: ["note"] } as never, flags as never)).toBe(isReused);
});
