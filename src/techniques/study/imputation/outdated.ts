import { createRefusal } from "../findings/shared.ts";

/** Says why this build takes no part in an imputation that was signed before revision 3. */
export function describeOutdated(): { readonly code: string; readonly reason: string } {
	const { code, message } = createRefusal("study.unsupported/fixed_sweeps");
	return { code, reason: message };
}
