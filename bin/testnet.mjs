#!/usr/bin/env node
// The entry point of `npm run testnet`.
import { startTestnet } from "./start.mjs";

process.exitCode = await startTestnet(import.meta.url, process.argv.slice(2));
