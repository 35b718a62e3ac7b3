#!/usr/bin/env node
import { startCommand } from "./start.mjs";

process.exitCode = await startCommand(import.meta.url, process.argv.slice(2));
