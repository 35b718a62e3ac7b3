/** The privacy-enhancing technologies that the audit log can name as safeguards of a job. */

export const SAFEGUARDS = [
	"differential_privacy",
	"secure_aggregation",
	"secure_mpc",
	"homomorphic_encryption",
] as const;

export type Safeguard = (typeof SAFEGUARDS)[number];
