/** The laws, legal roles, control states and data subject rights that audit entries can name. These values are stored. */

export const LAWS = ["gdpr", "hipaa", "ccpa"] as const;
export type Law = (typeof LAWS)[number];

export const LEGAL_ROLES = [
	"controller",
	"joint_controller",
	"processor",
	"covered_entity",
	"business_associate",
	"business",
	"service_provider",
] as const;

export const CONTROL_STATES = [
	"checks_passed",
	"check_failed",
	"attestation_missing",
	"too_little_evidence",
	"not_applicable",
] as const;
export type ControlState = (typeof CONTROL_STATES)[number];

export const RIGHTS = [
	"access",
	"correction",
	"erasure",
	"restriction",
	"portability",
	"objection",
	"opt_out",
	"accounting",
] as const;
export type Right = (typeof RIGHTS)[number];

export const REQUEST_OUTCOMES = [
	"fulfilled",
	"partly_fulfilled",
	"denied",
	"no_records",
	"withdrawn",
] as const;
