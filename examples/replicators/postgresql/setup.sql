-- Run this once on the primary: psql -v password=PASSWORD -f setup.sql
CREATE ROLE antipode LOGIN PASSWORD :'password' IN ROLE pg_monitor;
CREATE SCHEMA antipode;
CREATE TABLE antipode.heartbeats (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), at timestamptz NOT NULL DEFAULT now());
CREATE TABLE antipode.promotions (epoch bigint PRIMARY KEY);
GRANT USAGE ON SCHEMA antipode TO antipode;
GRANT SELECT, INSERT, DELETE ON ALL TABLES IN SCHEMA antipode TO antipode;
