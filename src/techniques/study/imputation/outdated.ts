/** Why this build takes no part in an imputation that was signed before revision 3. */
export const OUTDATED = {
	code: "study.unsupported",
	reason:
		"The study imputes as builds without the capability `settled-imputation` do, which can bias its estimates. Upgrade the submitter's node, and submit the study again.",
} as const;
