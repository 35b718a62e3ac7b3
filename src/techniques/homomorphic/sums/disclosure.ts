/** The disclosure statement of a job of encrypted sums. */
import { ASSUMPTIONS, type Disclosure } from "#src/jobs/disclosure.ts";
import { statusOf } from "#src/jobs/featureStatus.ts";
import { programItems } from "../../mpc/disclosure.ts";
import { programOf } from "../../mpc/specification.ts";
import type { SumsJob } from "./specification.ts";

export function sumsDisclosure(spec: SumsJob): Disclosure {
	// With or without noise, this technique opens the sums of the program's noised form and applies no threshold.
	const revealed = programOf(spec).revealed(spec.program, true);
	return {
		...statusOf(["homomorphicSums"]),
		items: programItems(spec, revealed, [ASSUMPTIONS.fewCorrupt]),
	};
}
