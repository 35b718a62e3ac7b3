/** The methods of a training on the members' own files. Those that take a path are admin only, as `data.add` is. */
import { fileFit, matchRequest } from "../../api/jobs/fileFit.ts";
import {
	jointProgress,
	namedFile,
	nameFileRequest,
	outline,
	outlineRequest,
	progressRequest,
	proposed,
	proposeRequest,
} from "../../api/jobs/jointTraining.ts";
import { defineMethod } from "../registry.ts";

/** Reading a large file can take arbitrarily long. */
const READING_MS = 86_400_000;

export const jointTrainingMethods = [
	defineMethod({
		name: "train.outline",
		summary:
			"List the columns of a file for train.propose, from its header and the declarations; nothing is measured or spent",
		roles: [],
		params: outlineRequest,
		result: outline,
		errors: [
			"data.unreadable",
			"data.no_header",
			"data.missing_person",
			"train.no_column",
			"train.no_features",
			"train.bad_declaration",
		],
		timeoutMs: READING_MS,
		service: "trainings",
	}),
	defineMethod({
		name: "train.propose",
		summary:
			"Measure a file with noise, and propose that the members measure theirs and train on them, within one epsilon and one approval",
		roles: [],
		params: proposeRequest,
		result: proposed,
		errors: [
			"federation.not_member",
			"data.unreadable",
			"data.not_records",
			"data.unlikely_values",
			"job.invalid",
			"job.upgrade_needed",
			"train.too_few_records",
			"budget.exceeded",
			"budget.unit",
		],
		timeoutMs: READING_MS,
		service: "trainings",
	}),
	defineMethod({
		name: "train.progress",
		summary:
			"Show the local progress of a proposal from train.start or train.propose, and how this organization's file differs from the others",
		roles: ["privacy_officer"],
		params: progressRequest,
		result: jointProgress,
		errors: ["job.not_found"],
		service: "jointTrainings",
	}),
	defineMethod({
		name: "data.match",
		summary:
			"List all mismatches between a file and a job's, a dataset's, a model's or a given schema, and suggest a mapping; nothing is registered or sent",
		roles: [],
		params: matchRequest,
		result: fileFit,
		errors: [
			"job.not_found",
			"job.decided",
			"job.takes_no_file",
			"train.not_found",
			"data.unreadable",
			"data.bad_mapping",
			"data.bad_description",
			"model.not_found",
			"evaluation.unsupported_model",
		],
		timeoutMs: READING_MS,
		handler: async (context, { model, ...request }) => {
			const { federatedValidations, trainings } = context.services;
			if (model === undefined) return (await trainings()).match(request);
			return federatedValidations.match(model, request, context);
		},
	}),
	defineMethod({
		name: "job.file",
		summary:
			"Select this organization's data file for a job that asks for one; job.approve then accepts the job",
		roles: [],
		params: nameFileRequest,
		result: namedFile,
		errors: [
			"job.not_found",
			"job.decided",
			"job.takes_no_file",
			"data.exists",
			"data.unreadable",
			"data.wrong_columns",
			"data.not_records",
			"data.unlikely_values",
			"data.unknown_label",
			"data.mapping_needed",
			"data.known_records",
			"data.bad_mapping",
			"budget.unit",
		],
		timeoutMs: READING_MS,
		service: "jointTrainings",
		operation: "nameFile",
	}),
] as const;
