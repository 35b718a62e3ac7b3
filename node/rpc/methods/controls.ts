/** Methods about the controls of privacy laws. An auditor reads, and declares nothing. */
import { z } from "zod";
import { profileSchema, reason } from "../../../src/compliance/declarations.ts";
import * as schemas from "../../api/compliance/controls.ts";
import { defineMethod } from "../registry.ts";

/** The first call after a start may have to wait for the whole log to be read. */
const timeoutMs = 140_000;
const reading = { roles: ["privacy_officer", "auditor"], timeoutMs } as const;
const declaring = { roles: ["privacy_officer"], timeoutMs } as const;

export const controlMethods = [
	defineMethod({
		name: "compliance.status",
		summary: "Where each control stands, with its checks, their entries and its attestations",
		...reading,
		params: schemas.liveStatusRequest,
		result: schemas.assessmentView,
		errors: ["compliance.scope_not_found", "compliance.bad_period"],
		handler: async (context, params) => (await context.services.controls()).status(params, context),
	}),
	defineMethod({
		name: "compliance.attest",
		summary: "Attest a statement of a control in a named role, with a document's hash and an expiry",
		...declaring,
		params: schemas.attestRequest,
		result: schemas.attestationView,
		errors: ["compliance.attestation_not_found", "compliance.wrong_role", "compliance.bad_expiry"],
		handler: async (context, params) => (await context.services.controls()).attest(params, context),
	}),
	defineMethod({
		name: "compliance.withdraw",
		summary: "Take an attestation back",
		...declaring,
		params: z.strictObject({ attestation: schemas.name }),
		result: schemas.attestationView,
		errors: ["compliance.attestation_not_found"],
		handler: async (context, params) => (await context.services.controls()).withdraw(params, context),
	}),
	defineMethod({
		name: "compliance.profile",
		summary: "Declare the organization's name, country, legal roles and contact",
		...declaring,
		params: profileSchema,
		result: schemas.declared,
		handler: async (context, params) => (await context.services.controls()).profile(params, context),
	}),
	defineMethod({
		name: "compliance.applicability",
		summary: "Declare a law or a conditional control not applicable; without a reason, applicable again",
		...declaring,
		params: z.strictObject({ subject: schemas.name, excludedBecause: reason.optional() }),
		result: schemas.declared,
		errors: ["compliance.control_not_found", "compliance.always_applies"],
		handler: async (context, params) => (await context.services.controls()).applicability(params, context),
	}),
	defineMethod({
		name: "compliance.agreement",
		summary: "File the contract with another member, by its hash and its term",
		...declaring,
		params: schemas.agreementRequest,
		result: schemas.declared,
		errors: ["compliance.member_not_found", "compliance.bad_expiry"],
		handler: async (context, params) => (await context.services.controls()).agreement(params, context),
	}),
	defineMethod({
		name: "compliance.review",
		summary: "Declare alarms, crashes and bursts of failed calls reviewed, up to an entry of the audit log",
		...declaring,
		params: schemas.reviewRequest,
		result: schemas.declared,
		errors: ["audit.not_found"],
		handler: async (context, params) => (await context.services.controls()).review(params, context),
	}),
	defineMethod({
		name: "compliance.records",
		summary: "A page of the kept records of jobs, budgets, executions, participants, sessions or compliance",
		// Executions may hold figures of this organization's own records: see ownFigures.ts.
		...reading,
		params: schemas.recordsRequest,
		result: schemas.recordPage,
		handler: async (context, params) => (await context.services.controls()).records(params),
	}),
] as const;
