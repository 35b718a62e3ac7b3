/** Methods for compliance controls. Auditors have read-only access. */
import { z } from "zod";
import { profileSchema, reason } from "#src/audit/declarations/organization.ts";
import { assessmentView, attestationView } from "#src/compliance/assessmentSchema.ts";
import * as schemas from "../../api/compliance/controls.ts";
import { defineMethod } from "../registry.ts";

const reading = { roles: ["privacy_officer", "auditor"] } as const;
const declaring = { roles: ["privacy_officer"] } as const;

export const controlMethods = [
	defineMethod({
		name: "compliance.status",
		summary: "Show the state of each control, with its checks, evidence and attestations",
		...reading,
		params: schemas.liveStatusRequest,
		result: assessmentView,
		errors: ["compliance.scope_not_found", "compliance.bad_period"],
		service: "controls",
	}),
	defineMethod({
		name: "compliance.attest",
		summary: "File an attestation for a control in a named role, with a document hash and an expiry",
		...declaring,
		params: schemas.attestRequest,
		result: attestationView,
		errors: ["compliance.attestation_not_found", "compliance.wrong_role", "compliance.bad_expiry"],
		service: "controls",
	}),
	defineMethod({
		name: "compliance.withdraw",
		summary: "Withdraw an attestation",
		...declaring,
		params: z.strictObject({ attestation: schemas.name }),
		result: attestationView,
		errors: ["compliance.attestation_not_found"],
		service: "controls",
	}),
	defineMethod({
		name: "compliance.profile",
		summary: "Declare the organization's name, country, legal roles and contact",
		...declaring,
		params: profileSchema,
		result: schemas.declared,
		service: "controls",
	}),
	defineMethod({
		name: "compliance.applicability",
		summary:
			"Declare a law or conditional control not applicable; omit the reason to make it applicable again",
		...declaring,
		params: z.strictObject({ subject: schemas.name, excludedBecause: reason.optional() }),
		result: schemas.declared,
		errors: ["compliance.control_not_found", "compliance.always_applies"],
		service: "controls",
	}),
	defineMethod({
		name: "compliance.agreement",
		summary: "Record a contract with another member by its hash and term",
		...declaring,
		params: schemas.agreementRequest,
		result: schemas.declared,
		errors: ["compliance.member_not_found", "compliance.bad_expiry"],
		service: "controls",
	}),
	defineMethod({
		name: "compliance.review",
		summary: "Mark alarms, crashes and bursts of failed calls as reviewed, up to an audit log entry",
		...declaring,
		params: schemas.reviewRequest,
		result: schemas.declared,
		errors: ["audit.not_found"],
		service: "controls",
	}),
	defineMethod({
		name: "compliance.records",
		summary:
			"Get a page of stored records of jobs, budgets, executions, participants, sessions or compliance",
		...reading,
		params: schemas.recordsRequest,
		result: schemas.recordPage,
		service: "controls",
	}),
] as const;
