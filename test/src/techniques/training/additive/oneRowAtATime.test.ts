/** The kernel's made-up rows miss a cache, so each phase is also tested on a table. `npm run mistakes` plants one. */
import { expect, it } from "vitest";
import { PHASES } from "#src/techniques/training/job/additiveChoice.ts";
import { dependentPhases } from "./dependentPhases.ts";
import { TWO_CLASSES } from "./fitting.ts";

it("writes each row as if it were alone, in every phase", () => {
	const fits = [TWO_CLASSES, { column: "y", kind: "number", bounds: [-100, 100] }].map(dependentPhases);
	expect(fits.flatMap(({ dependent }) => dependent)).toEqual([]);
	expect(new Set(fits.flatMap(({ phases }) => phases))).toEqual(new Set(PHASES));
});
