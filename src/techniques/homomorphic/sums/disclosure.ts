/** The disclosure statement of a job of encrypted sums. */
import { ASSUMPTIONS, type Disclosure } from "../../../jobs/disclosure.ts";
import { programItems } from "../../mpc/disclosure.ts";
import { programOf } from "../../mpc/specification.ts";
import type { SumsJob } from "./specification.ts";

export function sumsDisclosure(spec: SumsJob): Disclosure {
	// With or without noise, this technique opens the sums of the program's noised form and applies no threshold.
	const revealed = programOf(spec).revealed(spec.program, true);
	return {
		status: "experimental",
		statusReason:
			"The threshold encryption is published, but our proofs of correct encryption and our noise flooding parameters have had no outside review.",
		items: programItems(spec, revealed, [ASSUMPTIONS.fewCorrupt]),
	};
}
